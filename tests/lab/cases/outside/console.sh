# shellcheck shell=bash disable=SC2154
# the web console in a browser: moves, a drain, a new VM and its screen, backups, roles, accessibility, 1,000 VMs
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh --create --far 1
# limit: 1500
# shellcheck disable=SC1091
. "$lab_home/lib/console.sh"
# shellcheck disable=SC1091
. "$lab_home/lib/jobs.sh"
# shellcheck disable=SC1091
. "$lab_home/lib/screens.sh"

for node in $(nodes); do
	lab exec "$node" ip link add br0 up type bridge
done
"$lab_dir/far/lab" exec n1 ip link add br0 up type bridge
add_console_users n1
# The plan of balance must not depend on what else this machine does.
tell_own_load n1 n2 n3
serve_screens
for node in $(nodes); do
	lab exec "$node" install -D /bin/true /etc/clusterd/notify.d/quiet
done
add_on web1 n1
add_on db1 n2
done_ ctl vm set web1,db1 prefer=
mkdir -p "$lab_dir/store" "$lab_dir/far/store"
done_ "$lab_dir/far/clusterctl" volume add store "dir:$lab_dir/far/store" --declared-shared --for backups
truncate -s 1M "$lab_dir"/shared/{installer,gone}.iso
qemu-img create -q -f vmdk "$lab_dir/shared/old.vmdk" 16M
head -c 16M /dev/urandom >"$lab_dir/shared/held.raw"
hold_jobs

CONSOLE_STORE=$lab_dir/store in_browser daily
in_browser replayed
