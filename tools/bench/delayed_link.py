# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A home link between the controller and the lab, as a relay on loopback. Not every kernel has netem.

The relay loses no packets, and does not model TCP's slow start.
"""

import contextlib
import queue
import socket
import threading
import time
import typing as t

CHUNK_BYTES = 16 * 1024


def _start(work: t.Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=work, args=arguments, daemon=True).start()


class Direction:
    """One direction of the link. All connections share its bandwidth."""

    def __init__(self, delay: float, bits_per_second: float) -> None:
        self.delay, self._bits_per_second = delay, bits_per_second
        self.bytes_by_node: dict[str, int] = {}
        self._free_at, self._lock = 0.0, threading.Lock()

    def arrival(self, node: str, size: int, now: float) -> float:
        """Count a chunk, and return when it arrives."""
        with self._lock:
            self.bytes_by_node[node] = self.bytes_by_node.get(node, 0) + size
            self._free_at = max(self._free_at, now) + 8 * size / self._bits_per_second
            return self._free_at + self.delay


class Link:
    """Relays connections to the nodes, and counts their bytes."""

    def __init__(self, round_trip: float, bits_per_second: float) -> None:
        self.up, self.down = Direction(round_trip / 2, bits_per_second), Direction(round_trip / 2, bits_per_second)
        self._sockets: list[socket.socket] = []

    def listen(self, node: str, target: tuple[str, int]) -> int:
        """Return a port on loopback that leads to the target."""
        listener = socket.create_server(("127.0.0.1", 0))
        _start(self._accept, listener, node, target)
        return int(listener.getsockname()[1])

    def reset(self) -> None:
        """Close all connections, as happens between two scheduled checks, and clear the counters."""
        while self._sockets:
            with self._sockets.pop() as connection, contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
        self.up.bytes_by_node.clear()
        self.down.bytes_by_node.clear()

    def _accept(self, listener: socket.socket, node: str, target: tuple[str, int]) -> None:
        while True:
            _start(self._connect, listener.accept()[0], node, target)

    def _connect(self, client: socket.socket, node: str, target: tuple[str, int]) -> None:
        # TCP's handshake takes one round trip.
        time.sleep(self.up.delay + self.down.delay)
        try:
            server = socket.create_connection(target)
        except OSError:
            client.close()
            return
        self._sockets += [client, server]
        for source, destination, direction in ((client, server, self.up), (server, client, self.down)):
            destination.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            in_flight: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()
            _start(self._receive, source, node, direction, in_flight)
            _start(self._deliver, destination, in_flight)

    @staticmethod
    def _receive(
        source: socket.socket, node: str, direction: Direction, in_flight: queue.SimpleQueue[tuple[float, bytes]]
    ) -> None:
        with contextlib.suppress(OSError):
            while chunk := source.recv(CHUNK_BYTES):
                in_flight.put((direction.arrival(node, len(chunk), time.monotonic()), chunk))
        in_flight.put((0.0, b""))

    @staticmethod
    def _deliver(destination: socket.socket, in_flight: queue.SimpleQueue[tuple[float, bytes]]) -> None:
        with contextlib.suppress(OSError):
            while True:
                arrival, chunk = in_flight.get()
                if not chunk:
                    destination.shutdown(socket.SHUT_WR)
                    return
                time.sleep(max(0.0, arrival - time.monotonic()))
                destination.sendall(chunk)
