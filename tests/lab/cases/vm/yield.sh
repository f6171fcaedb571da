# shellcheck shell=bash disable=SC2154
# two full nodes are patched and fail over, because VMs with yield=yes give way, and return by themselves
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 2 --memory 800
# limit: 600
may_fence n2
status() { ctl status || true; }
lacks_room() { has "the headroom" 'nowhere to restart.*exit 1' "$({ ctl headroom || echo "exit $?"; } | tr '\n' ' ')"; }
for node in 1 2; do
	add_on "db$node" "n$node"
	add_on "test$node" "n$node" --set priority=low
done
lacks_room

note "the plans name who would give way"
done_ ctl vm set 'test*' yield=yes
has "the headroom" 'n2 +test1 +none: it gives way to db2 on n1' "$(ctl headroom)"
done_ ctl headroom
has "its verdict" 'can restart on one of them, unless it has yield=yes' "$(ctl headroom)"
has "the summary" '1 VM is shut down to give way' "$(ctl survives | tr -s '\n ' ' ' || true)"
has "the forecast" 'node/n2 +test1: shut down to give way' "$(ctl survives || true)"
is_protected() { [[ $(vm_of "$1" 'd["protected"]["ok"]') == true ]]; }
until_true "db2 is protected" is_protected db2
has "db2" 'yielding VMs 30 s.*gets room +by the shutdown of test1' "$(ctl vm show db2 | tr '\n' ' ')"
has "test2" 'protected +no: it has yield=yes' "$(ctl vm show test2)"
has "the plan of a drain" 'test2 +save.*test1 +save.*gives way \(yield=yes\) to db2' "$(ctl node drain n2 --plan | tr '\n' ' ')"
done_ ctl vm set db1 after=test1
lacks_room
done_ ctl vm set db1 after=

note "both nodes are patched; each test VM is saved once, and no guest reboots"
done_ ctl maintain start --yes --reboot no --soak 0s --run true
maintenance_is() { { ctl maintain status --json || true; } | field 'd["maintenance"]["state"]' | grep -x "$1"; }
until_true "the maintenance is done" maintenance_is "done"
for node in 1 2; do
	until_true "test$node is back" runs_on "test$node" "n$node"
	for name in "db$node" "test$node"; do
		ticks_on "$name"
		equal "the boots of $name" 1 "$(boots "$name")"
	done
	equal "the saves of test$node" 1 "$(count_events yield.saved "vm test$node")"
done

note "a node dies"
before=$(ticks db2)
lab kill n2
until_true "db2 ticks on n1" ticked_on db2 n1 "$before"
equal "the shutdowns of test1" 1 "$(count_events yield.stops "vm test1")"
equal "the boots of db1" 1 "$(boots db1)"
has "the incident" 'test1 gave way to db2.* (shut down in|was off after) [0-9]' "$(ctl incident show)"
has "the incident" 'test1 gave way.*STILL DOWN' "$(ctl incident show)"
has "the status" 'WARNING.*2 VMs have given way, or wait for room' "$(status)"
lab start n2
for name in test1 test2; do until_true "$name is back" runs_on $name n2; done
equal "VMs that the incident calls down" "" "$(ctl incident show | grep 'STILL DOWN' || true)"
equal "the shutdowns of test1" 1 "$(count_events yield.stops "vm test1")"
