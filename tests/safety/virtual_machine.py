# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One Debian machine with its own kernel under QEMU, so that a test can reboot it and cut its power.

The caller must be in a network namespace of its own. A power cut loses the guest's page cache, not a disk's own cache.
"""

from __future__ import annotations

import shutil
import subprocess
import time
from pathlib import Path

ADDRESS, HOST_ADDRESS = "198.18.20.11", "198.18.20.1"
SUITE = "trixie"
PACKAGES = "linux-image-cloud-amd64,tiny-initramfs,udev,systemd-sysv,dbus,libpam-systemd,openssh-server,python3"
PACKAGES += ",python3-packaging,procps,iproute2,lsof"
# Under emulation, every process of a boot costs seconds.
MASKED_UNITS = (
    "apt-daily.timer apt-daily-upgrade.timer fstrim.timer dpkg-db-backup.timer getty.target modprobe@.service"
)
SETTINGS = {
    "etc/ssh/sshd_config.d/test.conf": "KexAlgorithms curve25519-sha256\nUsePAM no\n",
    "etc/systemd/network/test.network": f"[Match]\nType=ether\n[Network]\nAddress={ADDRESS}/24\n",
    "etc/modules-load.d/test.conf": "virtio_net\n",
    # Every daemon-reload would run this generator, which fails here.
    "etc/systemd/system-generators/systemd-ssh-generator": "",
    "etc/hosts": "127.0.0.1 localhost node\n",
    "etc/hostname": "node\n",
    "etc/resolv.conf": "",
}
BOOT_TIMEOUT = 600


def run(*command, **options):
    return subprocess.run([str(word) for word in command], check=True, **options)


def build_image(folder: Path, mirror: str) -> None:
    """Build the disk image, the kernel and an SSH key, unless they exist. This needs the package mirror."""
    if (folder / "base.raw").exists():
        return
    root = folder / "root"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / "key")
    options = ["--variant=apt", f"--include={PACKAGES}", "--dpkgopt=force-unsafe-io", "--quiet"]
    run("mmdebstrap", *options, "--dpkgopt=path-exclude=/usr/share/doc/*", SUITE, root, mirror)
    for path, text in {**SETTINGS, "root/.ssh/authorized_keys": (folder / "key.pub").read_text()}.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(text)
    run("chroot", root, "systemctl", "--quiet", "enable", "systemd-networkd")
    run("chroot", root, "systemctl", "--quiet", "mask", *MASKED_UNITS.split())
    shutil.copy(next(root.glob("boot/vmlinuz-*")), folder / "kernel")
    run("mke2fs", "-q", "-t", "ext4", "-E", "lazy_itable_init=0", "-d", root, folder / "base.new", "3G")
    (folder / "base.new").rename(folder / "base.raw")
    run("rm", "-rf", "--one-file-system", root)


class VirtualMachine:
    """A machine with a fresh copy of the image."""

    def __init__(self, folder: Path):
        self.folder, self.process = folder, None
        run("qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", "base.raw", folder / "disk.qcow2")
        commands = (
            f"link set lo up\ntuntap add tap0 mode tap\naddress add {HOST_ADDRESS}/24 dev tap0\nlink set tap0 up\n"
        )
        run("ip", "-batch", "-", input=commands, text=True)

    def power_on(self):
        """Start the machine, and wait for SSH. The kernel has NVMe and ext4 built in, so it needs no initrd."""
        folder = self.folder
        self.process = subprocess.Popen(
            [
                *("qemu-system-x86_64", "-accel", "tcg", "-m", "1024", "-nodefaults", "-display", "none"),
                *("-kernel", folder / "kernel", "-serial", f"file:{folder / 'console.log'}"),
                *("-append", "root=/dev/nvme0n1 rw rootwait console=ttyS0 quiet mitigations=off norandmaps lsm=yama"),
                *("-drive", f"file={folder / 'disk.qcow2'},if=none,id=disk", "-device", "nvme,drive=disk,serial=test"),
                *("-netdev", "tap,id=net,ifname=tap0,script=no,downscript=no"),
                *("-device", "virtio-net-pci,netdev=net,romfile="),
            ]
        )
        self.wait_for("true")

    def cut_power(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def ssh_command(self, script):
        options = "BatchMode=yes ConnectTimeout=20 ServerAliveInterval=15 LogLevel=error StrictHostKeyChecking=no"
        options += " UserKnownHostsFile=/dev/null"
        return [
            "ssh",
            "-F",
            "none",
            "-i",
            self.folder / "key",
            *(f"-o{item}" for item in options.split()),
            f"root@{ADDRESS}",
            script,
        ]

    def ssh(self, script, **options):
        """Run a shell script as root, and return its output."""
        return run(*self.ssh_command(script), stdout=subprocess.PIPE, **options).stdout.decode()

    def wait_for(self, script):
        """Repeat a script until it succeeds."""
        deadline = time.monotonic() + BOOT_TIMEOUT
        while subprocess.run(self.ssh_command(script), capture_output=True, check=False).returncode:
            assert time.monotonic() < deadline, f"timed out: {script}; see {self.folder / 'console.log'}"
            time.sleep(5)
