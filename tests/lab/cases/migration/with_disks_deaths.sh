# shellcheck shell=bash disable=SC2154
# QEMU, the agents, libvirtd, clusterd or a node dies while a VM moves with its local disks
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
# limit: 900
. "$lab_home/lib/local_disks.sh"
name=stepper
images=/var/lib/local-images
# shellcheck disable=SC2046
may_fence $(nodes)
done_ ctl settings set fence.budget 64
done_ ctl settings set fence.budget_window_s 60
add_with_local_disks n1
# At 1 MiB/s the forecast for a guest that has just booted can exceed the usual pause, and the copy would not begin.
done_ ctl vm set $name max_blackout=60s

choose_nodes() {
	from=$(owner $name)
	to=$(others "$from" | head -n 1)
	via=$(others "$from" | tail -n 1)
}
is_copying() { [[ $(lab exec "$from" virsh blockjob $name vda 2>&1) == *%* ]]; }
begin_slowly() {
	choose_nodes
	done_ ctl settings set migration.bandwidth_mib_s 1
	until_true "it begins to move" ctl vm migrate $name "$to" --with-disks --no-wait
	until_true "its disks are copied" is_copying
	done_ ctl settings set migration.bandwidth_mib_s 0
}
is_over() { runs $name && is_tidy; }
nothing_is_lost() {
	until_true "all are up" all_up
	until_true "all agents answer" agents_ok
	until_true "it runs, with one copy" is_over
	steps_on
	one_copy_on "$(owner $name)"
	check_by_boot $name
}
strike() { # WHAT NODE
	case $1 in
	qemu) lab exec "$2" kill -KILL "$(qemu_pids "$2" $name)" ;;
	agents) kill_agents "$2" ;;
	libvirtd) lab service "$2" kill libvirtd ;;
	clusterd) kill_daemon "$2" ;;
	esac
}

for victim in ${LAB_VICTIMS:-qemu agents libvirtd clusterd}; do
	for side in from to; do
		note "$victim dies during the copy, at the node that it moves $side"
		begin_slowly
		strike "$victim" "${!side}"
		nothing_is_lost
	done
done

for trap in "go clusterd from" "go clusterd to" "resuming agents to" "libvirt:perform3_done libvirtd from"; do
	read -r phase victim side <<<"$trap"
	note "$victim dies in $phase, at the node that it moves $side"
	choose_nodes
	arm_kill $name "$phase" "$victim ${!side}"
	ctl vm migrate $name "$to" --with-disks || true
	was_killed || note "that phase has passed unseen"
	nothing_is_lost
done

note "the destination dies during the copy"
begin_slowly
lab kill "$to"
until_true "it runs on" runs_on $name "$from"
has "its warnings" "stale copy" "$(vm_of $name 'd["warnings"]')"
lab start "$to"
nothing_is_lost

note "the source dies during the copy: half a copy is no disk"
begin_slowly
lab kill "$from"
until_true "it is refused there" detail_is $name any 'text~stale copy'
always 10 "it does not start from half a copy" no_qemu "$to" $name
lab start "$from"
nothing_is_lost
equal "its node" "$from" "$(owner $name)"

note "the destination dies when the VM has come, before the old copy is deleted"
choose_nodes
# A lock of the kind that QEMU takes keeps the old copy.
lab exec "$from" python3 -c "
import fcntl, os, time
disk = open('$images/vda.raw')
fcntl.lockf(disk, fcntl.LOCK_SH, 1, 5000)
open('/run/locked', 'w').close()
while os.path.exists('/run/locked'): time.sleep(0.1)" 3>&- &
until_true "the old copy is locked" lab exec "$from" test -e /run/locked
done_ ctl vm migrate $name "$to" --with-disks
steps_on
until_true "the old copy stays" happened carry.not-tidied
lab kill "$to"
until_true "it is refused there" detail_is $name any 'text~stale copy'
always 10 "it does not start from the old copy" no_qemu "$from" $name
lab exec "$from" rm /run/locked
lab start "$to"
nothing_is_lost
equal "its node" "$to" "$(owner $name)"
remove_local_disks
