# shellcheck shell=bash disable=SC2154
# a program of anybody that has the arguments of a guest's QEMU
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 540
name=strangers
add_on $name n1
uuid=$(vm_of $name 'd["uuid"]')

note "somebody on n1 runs a program with the arguments of its QEMU"
as_nobody() { lab exec n1 setpriv --reuid=65534 --regid=65534 --clear-groups "$@"; }
# shellcheck disable=SC2016
stranger=$(as_nobody sh -c 'setsid sh -c "while sleep 1; do :; done" "$@" </dev/null >/dev/null 2>&1 & echo $!' \
	sh -name "guest=$name" -uuid "$uuid")
done_ lab exec n1 grep -q -- "$uuid" "/proc/$stranger/cmdline"
done_ ctl vm stop $name --force --timeout 60s
equal "it" stopped "$(state $name)"
done_ ctl vm start $name --timeout 60s
equal "it" running "$(state $name)"
done_ lab exec n1 kill "$stranger"
