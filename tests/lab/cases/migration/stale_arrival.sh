# shellcheck shell=bash disable=SC2154
# libvirtd dies before it has noted the process of an arrival: the migration ends, and the next one succeeds
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: more
name=stale-arrival
status=/run/libvirt/qemu/$name.xml
# No hook runs between libvirt's first note and the one with the pid, so the first is put back.
die_at_next_start() {
	lab exec n1 sh -c 'cat >/run/dying-qemu && chmod 0755 /run/dying-qemu' <<-END
		#!/bin/sh
		case "\$*" in *guest=$name,*) mkdir /run/died ;; *) false ;; esac || exec $lab_home/lib/qemu.sh "\$@"
		daemon=\$(cat /run/lab/libvirtd.pid)
		kill -STOP \$daemon
		sed -i "/^<domstatus/s/pid='[0-9]*'/pid='0'/" $status
		kill -KILL \$daemon
	END
	lab exec n1 mount --bind /run/dying-qemu /usr/bin/qemu-system-x86_64
}

add_on $name n2
one_boot=$(boot $name)
die_at_next_start
done_ ctl vm migrate $name n1 --live --no-wait
until_true "libvirtd has died" lab exec n1 test -d /run/died
until_true "it is settled" settled $name
until_true "the file is removed" grep "libvirt-repair removed file=$status" "$lab_dir/nodes/n1/var/log/libvirtd.log"
until_true "n1 takes it" ctl vm migrate $name n1 --live
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"

note "the same at a start"
done_ ctl vm stop $name --force
done_ ctl vm set $name owners=n1 prefer=n1
lab exec n1 rmdir /run/died
done_ ctl vm start $name --no-wait
until_true "libvirtd has died" lab exec n1 test -d /run/died
until_true "it boots" other_boot $name "$one_boot"
until_true "it runs on n1" runs_on $name n1
lab exec n1 umount -l /usr/bin/qemu-system-x86_64
