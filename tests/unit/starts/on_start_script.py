# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A realistic on-start script: five hundred lines of functions, with `main` at the end.

It logs what it does to `$JOURNAL`, so that a test can see what has run. It has the same structure as real ones: a
here-document that writes a unit, a health check, a start in the `else` branch with continuation lines, the container's
label as the node's name, Tailscale in userspace mode, a keepalive for `~/.bashrc`, and a source update.
"""

from __future__ import annotations

HEAD = """\
#!/bin/{shell}
# Runs at every start of the container. Restarting p2p_orchestrator by hand: see the notes of the team.
set -eu
JOURNAL="${{JOURNAL:-/tmp/journal}}"
NODE_ID="${{VAST_CONTAINERLABEL:-C.30274242}}"
ROOT="${{HOME}}/ringrift"
SEEDS="203.0.113.21:8770,203.0.113.31:8770"

log() {{
    echo "$1" >> "$JOURNAL"
}}

setup_name() {{
    mkdir -p /etc/ringrift
    echo "$NODE_ID" > /etc/ringrift/node-id
    log "name"
}}

setup_tailscale() {{
    if ! pgrep -x tailscaled > /dev/null 2>&1; then
        nohup tailscaled --tun=userspace-networking --socks5-server=localhost:1055 \\
            >> "$HOME/tailscaled.log" 2>&1 &
    fi
    tailscale up --hostname="$NODE_ID" || true
    log "tailscale"
}}

update_source() {{
    cd "$ROOT"
    git fetch -q origin && git reset --hard -q origin/main
    mkdir -p logs
    log "update"
}}

write_unit() {{
    cat > "$HOME/ringrift-p2p.service" << UNIT
[Service]
ExecStart=/usr/bin/python3 scripts/p2p_orchestrator.py --node-id $NODE_ID
StandardOutput=append:$ROOT/logs/p2p_orchestrator.log
# don't stop it
UNIT
    cat > "$HOME/notes" <<-'NOTES'
{tab}pkill -f p2p_orchestrator
{tab}nohup python3 scripts/p2p_orchestrator.py &
{tab}NOTES
    log "unit"
}}

write_keepalive() {{
    if ! grep -q universal_keepalive "$HOME/.bashrc" 2>/dev/null; then
        cat >> "$HOME/.bashrc" <<'KEEPALIVE'
pgrep -f universal_keepalive.py > /dev/null || nohup python3 ~/ringrift/scripts/universal_keepalive.py --daemon &
KEEPALIVE
    fi
    log "keepalive"
}}
"""

FILLER = """
step_{number}() {{
    # what p2p_orchestrator.py needs, part {number}
    case "$1" in
        p2p_orchestrator*) log "case {number}" ;;
        *)
            if [ -n "$1" ] && [ "$1" != "p2p_orchestrator.py" ]; then
                log "step {number} ($1)"
            fi
            ;;
    esac
}}
"""

TAIL = """
start_p2p() {{
    cd "$ROOT"
    pkill -f p2p_orchestrator || true
    if pgrep -f p2p_orchestrator > /dev/null; then
        log "p2p_orchestrator runs already"
    else
        log "starting p2p_orchestrator.py"
        nohup python3 scripts/p2p_orchestrator.py \\
            --node-id "$NODE_ID" \\
            --peers "$SEEDS" \\
            --ringrift-path "$ROOT" \\
            >> "$ROOT/logs/p2p_orchestrator.log" 2>&1 &
        log "PID $!"
        echo $! > "$ROOT/logs/p2p.pid"
    fi
}}

health_check() {{
    for attempt in 1 2 3 4 5 6; do
        if pgrep -f p2p_orchestrator > /dev/null; then
            log "healthy"
            return 0
        fi
        log "attempt $attempt: p2p_orchestrator is not up"
        sleep 0.5
    done
    log "p2p_orchestrator did not start"
    exit 1
}}

main() {{
    setup_name
    setup_tailscale
    update_source
    write_unit
    write_keepalive
{steps}
    start_p2p
    health_check
    ps aux | grep p2p_orchestrator | grep -v grep || true
    log "main is through"
}}

main "$@"
"""


def script(shell: str) -> str:
    """Return the script for `bash` or `sh`."""
    numbers = range(1, 31)
    steps = "\n".join(f"    step_{number} word" for number in numbers)
    fillers = "".join(FILLER.format(number=number) for number in numbers)
    return HEAD.format(shell=shell, tab="\t") + fillers + TAIL.format(steps=steps, tab="\t")
