#!/bin/sh
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Runs a command without /proc, as on a Mac. `ps` keeps working, as it does there. This needs root.
set -eu

if [ "${1-}" != --inside ]; then
    exec unshare --mount "$0" --inside "$@"
fi
shift

ps=$(readlink -f "$(command -v ps)")
folder=$(mktemp -d)
trap 'rm -r "$folder"' EXIT
cp "$ps" "$folder/ps"
printf '#!/bin/sh\nexec unshare --mount-proc %s/ps "$@"\n' "$folder" >"$folder/with-proc"
chmod 755 "$folder" "$folder/with-proc"
mount --bind "$folder/with-proc" "$ps"
mount -t tmpfs -o ro none /proc
"$@"
