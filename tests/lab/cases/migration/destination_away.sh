# shellcheck shell=bash disable=SC2154
# clusterd leaves the destination of a live migration: a long copy is cancelled, and a guest that has arrived is critical
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=destination-away
add_on $name n2
one_boot=$(boot $name)
via=n1

is_copying() { lab exec n2 virsh domjobinfo $name | grep 'Memory processed' >/dev/null; }
status_is() { # EXIT
	local status=0
	ctl status || status=$?
	((status == $1))
}
is_back() {
	until_true "all are up" all_up
	until_true "the agents are well" agents_ok
	until_true "it runs on $1" runs_on $name "$1"
	ticks_on $name
	equal "its boot" "$one_boot" "$(boot $name)"
}

note "clusterd is stopped while most of the memory is still to be copied"
set_for_now migration.bandwidth_mib_s 1
done_ ctl vm set $name downtime=60s
done_ ctl vm migrate $name n3 --live --no-wait
until_true "its memory is copied" is_copying
done_ lab exec n3 systemctl stop clusterd
until_true "the migration has failed" happened vm.migration-failed why:stuck.destination-left,node=n3
until_true "its operation has ended" nothing_under_way
until_true "the copy is gone" no_qemu n3 $name
ticks_on $name
until_true "it waits for n3" detail_is $name stuck.unconfirmed
equal "its protection" false "$(vm_of $name 'd["protected"]["ok"]')"
until_true "status only warns" status_is 1
done_ lab exec n3 systemctl start clusterd
is_back n2

note "clusterd hangs just before a short copy ends, and then dies for good"
done_ ctl settings set migration.bandwidth_mib_s 0
hook=/etc/libvirt/hooks/qemu.d/hold
lab exec n3 sh -c "cat >$hook; chmod +x $hook" <<-'END'
	#!/bin/sh
	cat >/dev/null
	[ "$2" != started ] || kill -STOP "$(cat /run/lab/clusterd.pid)"
END
done_ ctl vm migrate $name n3 --live --no-wait
until_true "the source has ended" no_qemu n2 $name
# shellcheck disable=SC2016 # the node expands it
done_ lab exec n3 sh -ec "rm $hook"'
	touch /run/lab/clusterd.stopped
	kill -KILL $(cat /run/lab/clusterd.pid)'
until_true "it is paused on n3" detail_is $name stuck.arrived-alone
until_true "status is critical" status_is 2
has "status" "is paused on n3.*systemctl restart clusterd" "$(ctl status || true)"
refused 1 "can no longer be cancelled" ctl vm cancel $name --no-wait
done_ lab exec n3 systemctl restart clusterd
is_back n3
