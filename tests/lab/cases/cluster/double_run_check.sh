# shellcheck shell=bash disable=SC2154
# the lab's own check finds a guest that runs twice, and passes one that returns to a node which has only one free port
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: more
name=returner
"$lab_home/lib/idle_guest.py" "$lab_dir" $name >"$scratch/guest.xml"
has_boots() { [[ $(cut -d ' ' -f 4 "$(tick_log $name)" | sort -u | wc -l) == "$1" ]]; }
ran_twice() { [[ $(lab writers $name "$1") == *"ticks again"* ]]; }
boots=0
create() { # NODE DOMAIN
	sed "s|<name>$name<|<name>$2<|" "$scratch/guest.xml" | done_ lab exec "$1" virsh create /dev/stdin
	until_true "$2 ticks on $1" has_boots $((++boots))
}

done_ lab exec n1 sh -c 'echo 45000 45000 >/proc/sys/net/ipv4/ip_local_port_range'
for node in n1 n2; do
	create $node first
	done_ lab exec $node virsh destroy first
done
create n1 first
equal "the check of one copy after the other" double=0 "$(lab writers $name)"

for node in n1 n2; do
	create $node second
	until_true "a second copy on $node is found" ran_twice "$(date +%s%3N)"
	done_ lab exec $node virsh destroy second
done
done_ lab exec n1 virsh destroy first
