# shellcheck shell=bash disable=SC2154
# libvirt has lost a guest whose QEMU runs on: nobody starts it elsewhere, and a stop ends it
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=lost
add_on $name n1
lab service n1 stop libvirtd
lab exec n1 bash -c "rm /run/libvirt/qemu/$name.*"
lab service n1 start libvirtd
until_true "libvirt on n1 answers" agents_ok
equal "what libvirt on n1 runs" "" "$(lab exec n1 virsh list --name | grep . || true)"
ticks_on $name
equal "it" running "$(state $name)"

done_ ctl vm stop $name --timeout 60s
equal "it" stopped "$(state $name)"
done_ no_qemu n1 $name
done_ ctl vm start $name --timeout 60s
ticks_on $name
