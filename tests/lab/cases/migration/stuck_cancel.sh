# shellcheck shell=bash disable=SC2154
# a migration is cancelled just when QEMU has stopped the guest: the guest runs on, also after a restart of the agent
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: more
name=stuck-cancel
held_switch=/clusterstorage/held_switch.so
is_cancelling() { [[ $(lab exec n1 virsh qemu-monitor-command $name '{"execute":"query-migrate"}') == *'"cancelling"'* ]]; }

move_to() { [[ $(owner $name) == "$1" ]] || ctl vm migrate $name "$1" --live; }

# The first try may come too soon after the last fault.
reaches_switch() {
	lab exec n1 rmdir /run/switch-held && return
	! settled $name || ctl vm migrate $name n2 --live --no-wait
	return 1
}

hold_a_migration() {
	until_true "all are up" all_up
	until_true "it is on n1" move_to n1
	done_ lab exec n1 touch /run/switch-hold
	until_true "QEMU is at the switch" reaches_switch
}

# A new agent repeats the migration, so the guest may end up on either node.
goes_on() {
	done_ lab exec n1 rm /run/switch-hold
	ticks_on $name
	until_true "it is settled" settled $name
	done_ lab exec n1 rm -rf /run/switch-held
	equal "its boot" "$one_boot" "$(boot $name)"
}

lab exec n1 grep -qa qemu_mutex_iothread_locked /run/lab/qemu/qemu-system-x86_64 || skip "this QEMU cannot be held"
done_ gcc -O2 -shared -fPIC -o "$lab_dir/shared/held_switch.so" "$lab_home/lib/held_switch.c"
lab exec n1 sh -c 'cat >/run/held-qemu && chmod 0755 /run/held-qemu' <<-END
	#!/bin/sh
	LD_PRELOAD=$held_switch exec $lab_home/lib/qemu.sh "\$@"
END
done_ lab exec n1 mount --bind /run/held-qemu /usr/bin/qemu-system-x86_64
"$lab_home/lib/idle_guest.py" "$lab_dir" $name | done_ ctl vm add - --stopped
start_on $name n1
one_boot=$(boot $name)

note "libvirt cancels, because the destination's libvirtd is gone"
hold_a_migration
lab service n2 restart libvirtd
until_true "QEMU cancels" is_cancelling
goes_on

note "the agent that began the migration is gone"
hold_a_migration
kill_agents n1
lab exec n1 virsh domjobabort $name || true
until_true "QEMU cancels" is_cancelling
goes_on

note "the guest was paused before"
until_true "all are up" all_up
until_true "it is on n1" move_to n1
done_ ctl vm pause $name
hold_a_migration
done_ ctl vm cancel $name --no-wait
until_true "QEMU cancels" is_cancelling
done_ lab exec n1 rm /run/switch-hold
until_true "it is resumed" ctl vm resume $name
ticks_on $name

until_true "it has moved" move_to n3
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"

. "$lab_home/lib/held_libvirt.sh"
has_resumed() { is_cancelled && [[ $(lab exec n1 virsh domstate $name) == running* ]]; }
done_ lab exec n1 sh -ec 'rm -df /run/switch-held; umount /usr/bin/qemu-system-x86_64'
start_held_libvirt

note "QEMU cancels and resumes the guest, while libvirt is about to wait for its stop"
hold_a_migration
done_ ctl vm cancel $name --no-wait
until_true "QEMU has resumed the guest" has_resumed
goes_on

note "the same, when the agent that began the migration is gone"
hold_a_migration
kill_agents n1
until_true "QEMU has resumed the guest" has_resumed
goes_on
until_true "it has moved" move_to n3
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
