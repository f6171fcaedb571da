# shellcheck shell=bash disable=SC2154
# what clusterctl create and join make: guests move encrypted, corosync.conf goes through the log
# SPDX-License-Identifier: GPL-2.0-or-later
# set: core
# lab: fresh -n 4 --create
may_fence n3
# status exits with 1 while it has a warning.
ring_of() { (ctl status --json || true) | field "d['cluster']['ring']['$1']"; }
in_force() { [[ $(ring_of version) == "$(ring_of in_force)" ]]; }
rejected_by() { (ctl status --json || true) | has_message 'd["cluster"]["ring"]' why node.conf-not-taken node="$1"; }
# Prints the nodes that Corosync itself knows, whatever the file says: "1 2 3".
known_to() {
	lab exec "$1" corosync-cmapctl nodelist 2>/dev/null |
		sed -n 's/.*\.nodeid (u32) = //p' | sort -n | paste -sd ' '
}
knows() { known_to "$1" | tee /dev/stderr | grep -x "$2" >/dev/null; }
file_of() { lab exec "$1" sha256sum /etc/corosync/corosync.conf | cut -d ' ' -f 1; }
same_file() { [[ $(file_of "$1") == "$(file_of "$2")" ]]; }
up() { [[ $(ctl node show "$1" --json | field 'd["state"]') == up ]]; }
is_away() { ! up "$1"; }
gone() { [[ $(ctl node list --json | field '[n["name"] for n in d].count("'"$1"'")') == 0 ]]; }

note "all nodes have one file, and work with it"
until_true "it is in force" in_force
for node in n2 n3 n4; do
	same_file n1 "$node" || fail "$node has another corosync.conf than n1"
done
add_on web1 n1
boot_before=$(boot web1)
equal "whether guests move encrypted" yes "$(ctl settings get migration.tls)"
done_ ctl vm migrate web1 n2 --live

note "a node leaves while another one is off"
lab kill n3
until_true "n3 is proven off" node_is n3 off
done_ ctl node set n4 placement=no
done_ ctl fence remove bmc-n4
done_ ctl node remove n4
until_true "n4 is gone" gone n4
until_true "its Corosync has nothing to begin with again" lab exec n4 test -e /etc/corosync/corosync.conf.removed
lab exec n4 test ! -e /etc/corosync/corosync.conf || fail "n4 has a corosync.conf still"
until_true "that is in force without n3" in_force
until_true "n1 knows it no more" knows n1 "1 2 3"
until_true "nor does n2" knows n2 "1 2 3"
lab exec n4 corosync-cfgtool -s && fail "Corosync runs on n4"
lab service n4 stop corosync

note "n3 comes back with the old file, and gets the new one"
lab start n3
until_true "n3 is up" up n3
until_true "n3 has the file" same_file n1 n3
until_true "its Corosync has read it" knows n3 "1 2 3"

note "a node is added while all are up, and the cluster waits for a node that keeps its own file"
lab kill n3
until_true "n3 is away" is_away n3
lab exec n2 sh -c 'echo "# mine" >>/etc/corosync/corosync.conf'
refused 1 'n3 is not up, and would disrupt the other nodes' ctl node add n4 --address 10.77.0.4 --id 4
lab start n3
until_true "n3 is up" up n3
done_ ctl node add n4 --address 10.77.0.4 --id 4
until_true "n2 says why it does not take it" rejected_by n2
has "why n2 rejects it" 'n2 rejected it: .* was edited manually' "$(ring_of why)"
knows n1 "1 2 3" || fail "n1 knows n4 before n2 could: $(known_to n1)"
lab exec n2 mv /etc/corosync/corosync.conf /etc/corosync/corosync.conf.mine
until_true "all three know n4" happened node.in-corosync 'node n4'
for node in n1 n2 n3; do
	knows "$node" "1 2 3 4" || fail "$node does not know n4: $(known_to "$node")"
done

note "so it may come"
lab exec n4 sh -c 'rm /var/lib/clusterd/cluster.db*'
lab exec n1 cat /etc/corosync/corosync.conf >"$scratch/corosync.conf"
lab exec n4 sh -c 'cat >/etc/corosync/corosync.conf' <"$scratch/corosync.conf"
lab service n4 start corosync
lab service n4 start clusterd
until_true "n4 is up" up n4
until_true "all is in force" in_force
same_file n1 n4 || fail "n4 has another corosync.conf than n1"
equal "the VM has not noticed" "$boot_before" "$(boot web1)"
