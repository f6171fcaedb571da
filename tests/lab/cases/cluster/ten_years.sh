# shellcheck shell=bash disable=SC2154
# a cluster whose log, events and operations pass 2^32, with the highest pids, moves, backs up and restarts a VM
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 600
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
border=$((1 << 32))
is_old() { [[ $(ctl_on "$1" status --json | field "d['standing']['open'] and d['standing']['index'] > $border") == true ]]; }
is_elsewhere() { runs old && [[ $(owner old) != n2 ]]; }

for node in $(nodes); do
	lab service "$node" stop clusterd
	lab exec "$node" sh -c 'echo $(($(cat /proc/sys/kernel/pid_max) - 5000)) >/proc/sys/kernel/ns_last_pid'
done
done_ lab exec n1 "$LAB_BUILD/tests/agents/age_store" /var/lib/clusterd/cluster.db $((border - 2))
for node in $(nodes); do lab service "$node" start clusterd; done
for node in $(nodes); do until_true "$node has the old state" is_old "$node"; done
until_true "all are up" all_up
until_true "libvirt answers" agents_ok

add_vault
guests+=(old)
done_ ctl vm add old --memory 32M --cpus 1 --firmware bios --disk shared:1M,format=qcow2 --set prefer=n3
until_true "it runs" runs old
note "the pid of its QEMU: $(qemu_pids "$(owner old)" old)"
equal "its id is high" true "$(vm_of old "d['id'] > $border")"
done_ ctl vm snapshot add old one
done_ ctl vm migrate old n1 --quick
done_ ctl vm migrate old n2 --live
for kind in full tracked; do
	done_ ctl vm backup now old
	until_true "its snapshot is merged" is_tidy old
	equal "the kind of its point" $kind "$(kind_in "$(last_point old)" vda)"
done
done_ ctl vm snapshot remove old one
guests+=(copy)
done_ ctl vm backup restore old --as copy

note "people and programs get the whole numbers"
operation=$(ctl operation list --json | field 'max(o["id"] for o in d)')
((operation > border)) || fail "the last operation is $operation"
equal "that operation" "$operation" "$(ctl operation show "$operation" --json | field 'd["id"]')"
has "the list" "$operation" "$(ctl operation list)"
event=$(last_event)
equal "the event after $((event - 1))" "$event" \
	"$(echo "{\"id\":1,\"do\":\"events\",\"after\":$((event - 1)),\"limit\":1}" | ctl relay | field 'd["data"][0]["id"]')"

may_fence n2
lab kill n2
until_true "it runs elsewhere" is_elsewhere
lab start n2
until_true "n2 has caught up" is_old n2
until_true "all are up" all_up
