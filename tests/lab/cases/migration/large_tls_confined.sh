# shellcheck shell=bash disable=SC2154
# a migration of more than 64 GiB arrives at a QEMU that runs as libvirt-qemu under AppArmor
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --create
# set: long
# limit: 1500
. "$lab_home/lib/aged_tls.sh"
name=confined

age_tls
add_on $name n1
moves_aged $name n2 TLS1.2 ctl vm migrate $name n2
is_confined $name n2
