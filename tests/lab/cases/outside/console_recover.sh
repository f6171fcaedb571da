# shellcheck shell=bash disable=SC2154
# in a browser, a snapshot is described and cloned, orphans become a VM, and files of a restore point are downloaded
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh -n 1
# setup: extra
# limit: 1800
# shellcheck disable=SC1091
. "$lab_home/lib/console.sh"
# shellcheck disable=SC1091
. "$lab_home/lib/backups.sh"
# shellcheck disable=SC1091
. "$lab_home/lib/guestfs.sh"

note "the daemon passes no variables on, so the node's guestmount sets them"
cp /usr/bin/guestmount "$scratch/guestmount.real"
printf '#!/bin/sh\nLIBGUESTFS_PATH=%s LIBGUESTFS_BACKEND_SETTINGS=force_tcg exec %s "$@"\n' "$appliance" \
	"$scratch/guestmount.real" >"$scratch/guestmount"
chmod +x "$scratch/guestmount"
done_ lab exec n1 mount --bind "$scratch/guestmount" /usr/bin/guestmount

note "a guest with awkward files"
files=$scratch/files
mkdir -p "$files/home/inner" "$files/empty"
echo precious >"$files/home/letter"
head -c 5000000 /dev/urandom >"$files/home/inner/large"
echo markup >"$files/<img src=x onerror=alert(1)>.html"
echo latin >"$files/caf"$'\xe9'" 100%"
echo option >"$files/home/--help"
ln -s /etc "$files/home/outside"
mkfifo "$files/home/pipe"
add data --stopped
done_ mke2fs -F -q -t ext4 -d "$files" "$lab_dir/shared/disks/data.raw" 16M
add_vault
done_ ctl vm backup now data
add_console_users n1

note "a request that is killed while it opens the files leaves nothing behind"
guestmounts() { lab exec n1 ps -eo comm | grep -c guestmount || true; }
has_guestmount() { (($(guestmounts) > 0)); }
lacks_guestmount() { (($(guestmounts) == 0)); }
point=$(basename "$(last_point data)")
# shellcheck disable=SC2016 # the node's shell expands it
lab exec n1 sh -c 'echo $$ >/run/opener; exec clusterctl --json __files-open data "$0"' "$point" >/dev/null 2>&1 &
opener=$!
until_true "guestmount runs" has_guestmount
# shellcheck disable=SC2016
done_ lab exec n1 sh -c 'kill -KILL $(cat /run/opener)'
wait $opener || true
until_true "guestmount has ended" lacks_guestmount
equal "the mounts that are left" 0 "$(lab exec n1 grep -c clusterd-files /proc/mounts || true)"

CONSOLE_LIMIT_S=${CONSOLE_LIMIT_S:-600} in_browser recover
