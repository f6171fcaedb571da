# shellcheck shell=bash disable=SC2154
# corosync.conf was written by hand, and clusterd takes it over: nobody leaves the ring for that
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# status exits with 1 while it has a warning.
ring_of() { (ctl status --json || true) | field "d['cluster']['ring']['$1']"; }
in_force() { [[ $(ring_of version) == "$(ring_of in_force)" ]]; }
file_of() { lab exec "$1" sha256sum "/etc/corosync/corosync.conf$2" | cut -d ' ' -f 1; }
corosync_pid() { lab exec "$1" cat /run/lab/corosync.pid; }
add_on by-hand n2
by_hand=$(file_of n1 "")
pids=$(for node in $(nodes); do corosync_pid "$node"; done)
first_event=$(last_event)

done_ ctl cluster ring
until_true "it is in force" in_force
for node in $(nodes); do
	equal "the file of $node" "$(file_of n1 "")" "$(file_of "$node" "")"
	equal "the one before it" "$by_hand" "$(file_of "$node" .before)"
done
lab exec n1 grep -qx '.seqno_unchanged_const: 10' /etc/corosync/corosync.conf
differ "the file" "$by_hand" "$(file_of n1 "")"
refused 1 "already manages this cluster's corosync.conf" ctl cluster ring
equal "the processes of Corosync" "$pids" "$(for node in $(nodes); do corosync_pid "$node"; done)"
equal "nodes that were lost" 0 "$(count_events node.lost)"
done_ ctl vm migrate by-hand n3 --live
equal "boots of the guest" 1 "$(boots by-hand)"
