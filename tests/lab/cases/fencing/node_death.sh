# shellcheck shell=bash disable=SC2154
# a node dies: proof, restart by priority, and its return
# SPDX-License-Identifier: GPL-2.0-or-later
# set: core
# always: check
may_fence n3
set_for_now vm.starts_per_node 1
# All VMs run on n3. Only n2 may take them when n3 dies, so the order of their starts is visible.
for name in death-low death-medium death-high; do
	add_on $name n3 --set priority="${name#death-}" --set owners=n2,n3
done
add_on death-else n1
# A BMC is the only proof here, and loses its power with its node.
lacks_protection() { [[ $(vm_of death-else 'd["protected"]["ok"] and not d["protected"]["power_loss"]') == true ]]; }
until_true "the VM is protected, but not from a power loss" lacks_protection
has "what vm list says" 'not on power loss' "$(ctl vm list | grep '^death-else ')"
first_event=$(last_event)

counts=()
for name in death-low death-medium death-high; do counts+=("$(ticks $name)"); done
lab kill n3
i=0
for name in death-low death-medium death-high; do
	until_true "$name runs on n2" runs_on $name n2
	until_true "$name ticks on n2" ticked_on $name n2 "${counts[i++]}"
done
for name in death-low death-medium death-high; do
	before fence.proven-off 'node n3' -- vm.runs-on "vm $name" node=n2
done
before node.lost 'node n3' -- fence.begun 'node n3'
before fence.begun 'node n3' -- fence.proven-off 'node n3'
before vm.runs-on 'vm death-high' node=n2 -- vm.runs-on 'vm death-medium' node=n2
before vm.runs-on 'vm death-medium' node=n2 -- vm.runs-on 'vm death-low' node=n2
equal "how often n3 was fenced" 1 "$(count_events fence.begun 'node n3')"
ticks_on death-else
equal "boots of a guest that had no part in it" 1 "$(boots death-else)"

note "the node comes back, and nothing is doubled"
lab start n3
until_true "n3 is up" node_is n3 up
until_true "all are up" all_up
for name in death-low death-medium death-high; do
	equal "where $name is" n2 "$(owner $name)"
	equal "its process on n3" "" "$(qemu_pids n3 $name)"
	ticks_on $name
done
done_ ctl vm migrate death-high n3
equal "owner after a move back" n3 "$(owner death-high)"
