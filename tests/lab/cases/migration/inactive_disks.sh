# shellcheck shell=bash disable=SC2154
# a guest that runs with inactive disks gets them back: before a migration, and after a restart of the agent or libvirtd
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=inactive-disks
monitor() { lab exec "$from" virsh qemu-monitor-command $name "$@"; }
has_write_lock() { lab exec "$from" sh -c "grep -E 'OFDLCK.* 10[01] 10[1-9]$' /proc/$(qemu_pids "$from" $name)/fdinfo/*"; }
# A cancelled migration does this by a rare race. The command for Xen gives up the disks of a guest that a debugger has
# stopped, and the debugger's leaving does not take them back.
run_with_inactive_disks() {
	done_ monitor --hmp gdbserver tcp:127.0.0.1:7234
	done_ lab exec "$from" bash -es <<-END
		exec 3<>/dev/tcp/127.0.0.1/7234
		read -r -d '#' <&3
		virsh qemu-monitor-command $name '{"execute":"xen-save-devices-state","arguments":{"filename":"/dev/null"}}'
		printf '+\$D#44' >&3
		read -r -d K <&3
	END
	done_ monitor --hmp gdbserver none
}

"$lab_home/lib/idle_guest.py" "$lab_dir" $name | done_ ctl vm add -
ticks_on $name
from=$(owner $name)
to=$(others "$from" | sed -n 1p)
one_boot=$(boot $name)
done_ has_write_lock
run_with_inactive_disks
ticks_on $name
! has_write_lock || skip "this QEMU activates the disks by itself"
kill_agents "$from"
until_true "the new agent has activated them" has_write_lock
run_with_inactive_disks
lab service "$from" restart libvirtd
until_true "they are activated through the new libvirtd" has_write_lock
until_true "all are up" all_up
run_with_inactive_disks
until_true "it has moved" ctl vm migrate $name "$to" --live
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
