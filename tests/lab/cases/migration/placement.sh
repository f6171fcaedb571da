# shellcheck shell=bash disable=SC2154
# VMs that keep apart, a node that is drained, and what the planner says of one that may die, before it does
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
digest() { field 'd["digest"]'; }

for node in n1 n2 n3; do
	add place-$node --set apart=service --set prefer=$node
done
for node in n1 n2 n3; do
	until_true "place-$node runs" runs_on place-$node $node
done
refused 1 'hosts place-n2, from which the VM must be kept apart \(apart=service\)' ctl vm migrate place-n1 n2
has "why it is not there" 'place-n2 is there, and rule apart=service' "$(ctl why-not place-n1 n2)"
done_ ctl vm set place-n1 together=pair
refused 1 'place-n1 and place-n2 cannot be both apart' ctl vm set place-n2 together=pair
done_ ctl vm set place-n1 together=

note "none of them could go to another node, and that is known before one dies"
has "headroom without room" 'If n1 fails, 1 VM has nowhere to restart' "$(ctl headroom || true)"
refused 1 'place-n3 has to stay on n3: .*place-n1 is there' ctl node drain n3
done_ ctl node resume n3
done_ ctl vm set place-n3 apart=
has "headroom with room" 'Any one node can fail' "$(ctl headroom)"

note "what would take that away is foretold, and done with a warning"
has "the plan" 'if n3 failed, place-n3 would have nowhere to restart' \
	"$(ctl vm set place-n3 apart=service --plan 2>&1)"
equal "what it is apart from" "" "$(ctl vm show place-n3 --json | field 'd["apart"]')"
has "the warning" 'Warning: if n3 failed' "$(ctl vm set place-n3 apart=service 2>&1)"
done_ ctl vm set place-n3 apart=

note "a node is emptied, and gets back what it had"
done_ ctl node drain n3
equal "its processes on n3" "" "$(qemu_pids n3 place-n3)"
ticks_on place-n3
done_ ctl node resume n3 --failback
until_true "place-n3 is back" runs_on place-n3 n3

note "a drain names the rule that it breaks"
add bound --set together=pair --set prefer=n1
add partner --set together=pair --set prefer=n1
until_true "both run" runs_on partner n1
done_ ctl vm set bound ha=no
done_ ctl vm set place-n1 apart=
refused 1 'partner moves without bound, which breaks rule together=pair' ctl node drain n1
for vm in bound partner; do
	done_ ctl vm stop $vm --force --yes
	done_ ctl vm remove $vm --yes
done
done_ ctl node resume n1 --failback
until_true "place-n1 is back" runs_on place-n1 n1
done_ ctl vm set place-n1 apart=service

note "a snapshot says the same without the cluster"
goes_to=$(ctl what-if node-fails n3 --json | field 'd["moves"][0]["to"]')
ctl snapshot >"$scratch/cluster.json"
equal "the plan" "$(ctl plan restart n3 --json | digest)" \
	"$(ctl plan --snapshot - restart n3 --json <"$scratch/cluster.json" | digest)"

note "and so it happens"
may_fence n3
lab kill n3
until_true "place-n3 runs on $goes_to" runs_on place-n3 "$goes_to"
lab start n3
until_true "all are up" all_up
