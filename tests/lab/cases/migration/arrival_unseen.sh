# shellcheck shell=bash disable=SC2154
# the destination's libvirtd dies after the hand-over, before the VM agent there has seen the guest arrive
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
name=arrival-unseen
add_on $name n2
one_boot=$(boot $name)

# Neither the agent nor the next libvirtd may know of the arrival. Corosync keeps the node a member meanwhile.
hook=/etc/libvirt/hooks/qemu.d/hold
lab exec n3 sh -c "cat >$hook; chmod +x $hook" <<-'END'
	#!/bin/sh
	cat >/dev/null
	[ "$2" != started ] || kill -STOP "$(cat /run/lab/clusterd.pid)" $(pgrep -f '^[^ ]*clusterd-agent-vm')
END
done_ ctl vm migrate $name n3 --live --no-wait
until_true "the source has ended" no_qemu n2 $name
done_ lab exec n3 sh -ec "rm $hook"'
	kill -KILL $(cat /run/lab/libvirtd.pid) $(pgrep -f "^[^ ]*clusterd-agent-vm")
	kill -CONT $(cat /run/lab/clusterd.pid)'
until_true "it is settled" settled $name
until_true "it runs" runs $name
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
equal "its node" n3 "$(owner $name)"
until_true "all are up" all_up
