# shellcheck shell=bash disable=SC2154
# one node after the other gets the next version, and one goes back too late
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
name=rolling
# The exit status tells the cluster's health, which other checks cover.
status() { ctl status "$@" || true; }
level() { status --json | field 'd["cluster"]["feature_level"]'; }
possible() { status --json | field 'd["cluster"]["feature_possible"]'; }
is_possible() { [[ $(possible) == "$1" ]]; }
left_out() { [[ -n $(node_of "$1" 'd["left_out"]') ]]; }

# install_on NODE this|next: installs that version as a package would.
install_on() {
	lab service "$1" stop clusterd
	if [[ $2 == next ]]; then
		lab exec "$1" touch /etc/lab/clusterd.next
	else
		lab exec "$1" rm -f /etc/lab/clusterd.next
	fi
	lab service "$1" start clusterd
}

# Sets a VM's note directly at the daemon, because clusterctl does not know notes yet. Prints the answer.
set_note() {
	lab exec "$via" python3 -c '
import json, socket, sys
daemon = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
daemon.connect("/run/clusterd/operator.sock")
change = {"name": sys.argv[1], "changes": [{"key": "note", "value": sys.argv[2]}]}
daemon.send(json.dumps({"id": 1, "do": "command", "command": {"vm_set": change}}).encode())
print(daemon.recv(65536).decode())' "$@"
}

this=4
next=$((this + 1))
add_on $name n2
one_boot=$(boot $name)
for node in n1 n2 n3; do
	note "$node gets the next version"
	equal "the level that all know" "$this" "$(possible)"
	install_on "$node" next
	until_true "all are up" all_up
	[[ $node == n3 ]] ||
		has "what an upgrade says" "n3 supports levels up to $this" "$(ctl cluster upgrade --yes 2>&1)"
	equal "the level" "$this" "$(level)"
	has "what is said of a note" '"ok": *false' "$(set_note $name hello)"
	before=$(ticks $name)
	done_ ctl vm migrate $name "$node" --live
	until_true "it ticks on $node" ticked_on $name "$node" "$before"
done
until_true "all know the next level" is_possible $next
has "what the status says" "all nodes could use $next: run clusterctl cluster upgrade" "$(status)"

note "one goes back, and comes again"
install_on n1 this
until_true "all are up" all_up
until_true "not all know it" is_possible "$this"
install_on n1 next
until_true "all are up" all_up
until_true "all know the next level" is_possible $next

note "the level is raised"
refused 1 'cannot be undone' ctl cluster upgrade
equal "the level" "$this" "$(level)"
done_ ctl cluster upgrade --yes
equal "the level" $next "$(level)"
has "what is said of a note" '"ok": *true' "$(set_note $name hello)"
until_true "an event says so" happened any "vm $name" 'text=note: hello'

note "an older version comes back"
via=n1
install_on n3 this
until_true "it is left out" left_out n3
has "why" "supports feature levels up to $this, but the cluster is at $next" "$(node_of n3 'd["why"]')"
has "what it says itself" 'left out: clusterd here' "$(ctl_on n3 status || true)"
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
install_on n3 next
until_true "all are up" all_up
equal "where it runs" n3 "$(owner $name)"
equal "its boot" "$one_boot" "$(boot $name)"
