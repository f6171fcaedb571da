# shellcheck shell=bash disable=SC2154
# a node is removed while it and another one are off, and both start together
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 4 --create
may_fence n3
gone() { [[ $(ctl node list --json | field '[n["name"] for n in d].count("'"$1"'")') == 0 ]]; }
# As Corosync itself has it, whatever the file says: "1 2 3".
known_to() {
	lab exec "$1" corosync-cmapctl nodelist 2>/dev/null |
		sed -n 's/.*\.nodeid (u32) = //p' | sort -n | paste -sd ' '
}
knows() { known_to "$1" | tee /dev/stderr | grep -x "$2" >/dev/null; }
add_on stays n1
lab kill n3
lab kill n4
until_true "n3 is away" lost_or_off n3
until_true "n4 is away" lost_or_off n4
done_ ctl node confirm-dead n4 --yes n4-is-off
done_ ctl fence remove bmc-n4
done_ ctl node remove n4
has "what is said of n4" 'n4 will be removed once it or n3 is back' "$(ctl node show n4)"
always 10 "n1 knows n4" knows n1 "1 2 3 4"

lab start n3 &
lab start n4
wait $!
until_true "n3 is up" node_is n3 up
until_true "n4 is gone" gone n4
# If n3 was much sooner, n4 has not heard of its removal: then no node answers it.
for node in n1 n2 n3; do
	until_true "Corosync on $node has forgotten n4" knows $node "1 2 3"
done
ticks_on stays
equal "boots of the guest" 1 "$(boots stays)"

note "it is taken back, with nothing of what it had"
lab service n4 stop clusterd
lab service n4 stop corosync
in_force() { [[ $( (ctl status --json || true) | field 'd["cluster"]["ring"]["version"] == d["cluster"]["ring"]["in_force"]') == true ]]; }
until_true "the file without n4 is in force" in_force
done_ ctl node add n4 --address 10.77.0.4 --id 4
until_true "the file with n4 is in force" in_force
lab exec n4 sh -c 'rm /var/lib/clusterd/cluster.db*'
lab exec n1 cat /etc/corosync/corosync.conf >"$scratch/corosync.conf"
lab exec n4 sh -c 'cat >/etc/corosync/corosync.conf' <"$scratch/corosync.conf"
lab service n4 start corosync
lab service n4 start clusterd
until_true "n4 is up" node_is n4 up
