# shellcheck shell=bash disable=SC2154
# a post-copy migration is cancelled just at its switch: it ends, and the guest keeps its memory
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --create
# set: long
# limit: 900
name=postcopy-cancel
. "$lab_home/lib/postcopy.sh"
. "$lab_home/lib/held_libvirt.sh"
start_held_libvirt
until_true "all agents work" agents_ok
add_restless
one_boot=$(boot $name)

cancel_at_switch() {
	until_true "all are up" all_up
	done_ lab exec n1 sh -ec 'rm -df /run/switch-held; touch /run/switch-hold'
	done_ ctl vm migrate $name n2 --no-wait
	limit_s=150 until_true "QEMU is at the switch" lab exec n1 rmdir /run/switch-held
	has "the capabilities" '"state":true,"capability":"postcopy-ram"' \
		"$(lab exec n1 virsh qemu-monitor-command $name query-migrate-capabilities)"
	done_ lab exec n1 virsh domjobabort $name
	until_true "QEMU has cancelled" is_cancelled
}

keeps_its_memory() {
	done_ lab exec n1 rm /run/switch-hold
	limit_s=150 until_true "it is settled" settled $name
	ticks_on $name
	equal "its boot" "$one_boot" "$(boot $name)"
}

cancel_at_switch
keeps_its_memory
equal "its node" n1 "$(owner $name)"
until_true "nothing of it is left on n2" no_qemu n2 $name

# The next agent repeats the migration, so the guest may end up on either node.
note "the agent that began the migration is gone"
cancel_at_switch
kill_agents n1
keeps_its_memory
