# shellcheck shell=bash disable=SC2154
# a killed QEMU's write to a network disk is left in a socket: the VM waits for it, and a node that is cut off is reset
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
. "$lab_home/lib/isolation.sh"
name=by-nbd
guests+=("$name")
is_queued() { lab exec n3 ss -Htn dport = :10809 | awk '$3 > 1 { found = 1 } END { exit !found }'; }
is_told() { [[ $(ctl status 2>&1 || true) == *"VM $name has exited on n3, but one of its writes"* ]]; }

lab guest $name | sed -e "s|<disk type='file'|<disk type='network'|" \
	-e "s|<source file=.*|<source protocol='nbd'><host name='10.77.0.1'/></source>|" >"$scratch/$name.xml"
done_ lab exec n1 qemu-nbd --fork --persistent --shared=4 --format=raw --bind=10.77.0.1 /clusterstorage/disks/$name.raw
done_ ctl vm add "$scratch/$name.xml" --stopped
start_on $name n2
done_ ctl vm migrate $name n3 --live

note "its QEMU dies while the disk's server is out of reach"
first=$(boot $name)
done_ lab exec n1 nft 'add table ip away; add chain ip away in { type filter hook input priority 0; }
	add rule ip away in ip saddr 10.77.0.3 tcp dport 10809 drop'
until_true "a request waits in the socket" is_queued
done_ lab exec n3 kill -KILL "$(lab exec n3 cat /run/libvirt/qemu/$name.pid)"
until_true "status tells of the write" is_told
for node in $(nodes); do
	no_qemu "$node" $name || fail "it was started on $node before its write had ended"
done
done_ lab exec n1 nft delete table ip away
until_true "it boots again" other_boot $name "$first"
until_true "it runs" runs $name

note "its node is cut off, and nobody can cut its power"
[[ $(owner $name) == n3 ]] || done_ ctl vm migrate $name n3 --live
may_fence n3
arm_nodes
lab bmc n3 cut
lab cut n3
until_true "n3 would be reset" grep "watchdog not-fed" "$lab_dir/nodes/n3/var/log/watchdog.log"
has "its log" "machine-is-reset.*network disk" "$(cat "$lab_dir/nodes/n3/var/log/watchdog.log")"
lab kill n3
lab bmc n3 join
lab join n3
until_true "n3 is off" node_is n3 off
lab start n3
until_true "n3 is up" node_is n3 up
until_true "it runs" runs $name
