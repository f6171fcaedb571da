# shellcheck shell=bash disable=SC2154
# libvirtd is restarted, and guests run on; in the middle of a migration: the case hook
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=libvirtd
add_on $name n1
one_boot=$(boot $name)

for how in restart kill; do
	lab service n1 $how libvirtd
	until_true "libvirtd answers" lab exec n1 virsh list
	until_true "the agents are well" agents_ok
	until_true "it runs on n1" runs_on $name n1
	ticks_on $name
done
equal "its boot" "$one_boot" "$(boot $name)"
done_ ctl vm migrate $name n2
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
