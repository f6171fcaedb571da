# shellcheck shell=bash disable=SC2154
# a new user in a browser: from three fresh nodes to a protected, backed-up VM from an uploaded ISO, and the weekly tasks
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh --create
# limit: 1500
# shellcheck disable=SC1091
. "$lab_home/lib/console.sh"
# shellcheck disable=SC1091
. "$lab_home/lib/screens.sh"
# shellcheck disable=SC1091
. "$lab_home/lib/updates.sh"
need_programs genisoimage:genisoimage snmpd:snmpd snmpget:snmp fence_apc_snmp:fence-agents

note "the installer, which is larger than the window of an upload"
mkdir "$scratch/cd" "$lab_dir/store"
gcc -m32 -c -o "$scratch/boot.o" "$lab_home/../console/installer.S"
ld -m elf_i386 -Ttext=0x7c00 -o "$scratch/boot.elf" "$scratch/boot.o"
objcopy -O binary -j .text "$scratch/boot.elf" "$scratch/cd/boot"
head -c 20M /dev/urandom >"$scratch/cd/packages"
genisoimage -quiet -b boot -no-emul-boot -boot-load-size 1 -o "$scratch/installer.iso" "$scratch/cd"

note "the nodes forget the lab's cluster, as in 'Begin again' of doc/first-cluster.md"
add_console_users n1
# The balancer must not act on what else this machine does.
tell_own_load n1 n2 n3
done_ ctl disarm --for 1h
for node in $(nodes); do
	lab exec "$node" systemctl stop clusterd corosync
	lab exec "$node" sh -c 'rm -r /var/lib/clusterd/cluster.db* /etc/corosync/corosync.conf /etc/corosync/authkey \
		/etc/clusterd/*.key* /etc/pki/CA /etc/pki/libvirt /etc/pki/qemu'
	lab exec "$node" ip link add br0 up type bridge
done
first_event=0
serve_screens
may_fence n3

CONSOLE_STORE=$lab_dir/store in_browser journey
note "a PDU whose outlets 1 and 2 are on, and a waiting update"
{
	echo 'rocommunity racks'
	printf 'override .1.3.6.1.4.1.318.1.1.4.4.2.1.3.%d integer 1\n' 1 2
} >"$scratch/snmpd.conf"
done_ lab exec n1 env MIBS= SNMP_PERSISTENT_DIR=/run/snmp snmpd -C -c "$scratch/snmpd.conf" udp:10.77.0.1:161
offer_update n2
in_browser weekly
