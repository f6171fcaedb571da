# shellcheck shell=bash disable=SC2154
# libvirtd dies before it has noted the process of an arrival: the migration ends, and the next one names the remedy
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

names_remedy() { [[ $(ctl vm migrate $name n1 --live 2>&1) == *"remove $status there, and restart libvirtd"* ]]; }

add_on $name n2
one_boot=$(boot $name)
die_at_next_start
done_ ctl vm migrate $name n1 --live --no-wait
until_true "libvirtd has died" lab exec n1 test -d /run/died
until_true "it is settled" settled $name
until_true "the next migration names the remedy" names_remedy
equal "its boot" "$one_boot" "$(boot $name)"
done_ ctl vm stop $name --force
done_ ctl vm set $name prefer=n1
done_ ctl vm start $name
until_true "another node has started it" runs $name
has "the start on n1 names the remedy" "remove $status there" "$(ctl events --limit 5 --json)"
ticks_on $name
one_boot=$(boot $name)
lab exec n1 umount -l /usr/bin/qemu-system-x86_64
lab exec n1 rm $status
lab service n1 restart libvirtd
until_true "n1 takes it" ctl vm migrate $name n1 --live
equal "its boot" "$one_boot" "$(boot $name)"
