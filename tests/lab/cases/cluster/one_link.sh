# shellcheck shell=bash disable=SC2154
# one of a node's two links is gone, then the other one: nothing happens
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --links 2
# set: long
# Checks a link of n3 as Corosync on n1 sees it. Corosync does not call a lost link connected.
link_is() { # LINK WORDS
	lab exec n1 corosync-cfgtool -n | tee /dev/stderr | grep "LINK: $(($1 - 1)) .*->10\.7[67]\.0\.3) $2 mtu" >/dev/null
}
add_on one-link n3
first_event=$(last_event)
for link in 1 2; do
	note "link $link"
	lab cut n3 $link
	until_true "Corosync sees that it is gone" link_is $link enabled
	always 5 "n3 is up" node_is n3 up
	ticks_on one-link
	lab join n3 $link
	until_true "Corosync has it again" link_is $link 'enabled connected'
done
equal "boots of its guest" 1 "$(boots one-link)"
equal "how often n3 was lost" 0 "$(count_events node.lost 'node n3')"
