#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A node's boot and its supervisor. tini above it is the node's pid 1; killing
# that is pulling the plug.
set -euo pipefail

lab_home=${BASH_SOURCE[0]%/lib/*}
. "$lab_home/lib/common.sh"
. "$lab_home/lib/inside.sh"
. "$lab_home/lib/line.sh"
lab_open "$1"
node=$2
place=$dir/nodes/$node
id=${node#n}

# One wire to the switch, or two to two of them, and one on which nothing but ticks can
# travel: a node that has been cut off must still be heard if its guests run on.
plug_wire() {
	local device=$1 bridge=$2 prefix=$3 port=$4
	in_switch ip link delete "$port" 2>/dev/null || true
	ip link add "$device" address "02:${prefix//./:}:00:00:$(printf %02x "$id")" type veth \
		peer name "$port" netns /proc/1/ns/net
	in_switch ip link set "$port" master "$bridge"
	ip address add "$prefix.0.$id/24" dev "$device"
	ip link set "$device" up
}

in_switch() {
	nsenter --net=/proc/1/ns/net "$@"
}

plug_in() {
	local all=/proc/sys/net/ipv6/conf/all/disable_ipv6
	if [[ -e $all ]]; then
		echo 1 >$all
	fi
	ip link set lo up
	if [[ $node == vault ]]; then
		plug_into_line /proc/1/ns/net line-vault 3
		return
	fi
	plug_wire eth0 br0 "$network" "$node"
	! has_line || ip route add default via "$switch_address"
	if [[ ! -e $place/cut ]]; then
		in_switch ip link set "$node" up
	fi
	if ((links == 2)); then
		plug_wire eth2 br1 10.76 "$node-2"
		[[ -e $place/cut-2 ]] || in_switch ip link set "$node-2" up
	fi
	plug_wire eth1 ticks 10.78 "tick$id"
	in_switch ip link set "tick$id" up type bridge_slave isolated on
	[[ ! -e $place/has-bridge ]] || ip link add br0 up type bridge
}

# show PATH: makes a path of the machine visible in the root being built here.
# Below /var the empty mount point is left from the last boot.
show() {
	if [[ ! .$1 -ef $1 ]]; then
		mkdir -p ".$1"
		mount --rbind "$1" ".$1"
	fi
}

# The node's root: the machine's own, except for what a node must have alone.
# /etc and /var are its disk; /run, /dev/shm and /proc are new at each boot.
build_root() {
	local entry
	mount -t tmpfs -o mode=755 root /run
	cd /run
	mkdir proc sys dev run var etc .machine-etc .old-root clusterstorage
	for entry in /*; do
		entry=${entry#/}
		case $entry in
		proc | sys | dev | run | var | etc | clusterstorage | lost+found) continue ;;
		esac
		if [[ -L /$entry ]]; then
			cp -P "/$entry" "$entry"
		elif [[ -d /$entry ]]; then
			mkdir "$entry"
			mount --rbind "/$entry" "$entry"
		fi
	done
	if is_other_debian "$node"; then
		# /bin, /lib and /sbin are links into it. The lab and the build may lie in /usr/src.
		mount --bind "$other_root/usr" usr
		mount --rbind -o ro /usr/src usr/src
	fi
	mount -o remount,bind,ro usr
	mount --bind "$(debian_of "$node")/etc" .machine-etc
	mount -o remount,bind,ro .machine-etc
	mount --bind "$place/etc" etc
	mount --bind "$place/var" var
	[[ $node == vault ]] || mount --bind "$dir/shared" clusterstorage
	mount -t tmpfs -o mode=755 run run
	wrap_qemu
	give_programs
	mount --bind /dev dev
	mount -t devpts -o newinstance,mode=620,ptmxmode=666 pts dev/pts
	mount -t tmpfs -o mode=1777 shm dev/shm
	[[ ! -d $counters ]] || show "$counters"
	show "$LAB_BUILD"
	show "$lab_home"
	pivot_root . .old-root
	cd /
	mount -t proc proc /proc
	mount -t sysfs -o ro sys /sys
	umount --lazy /.old-root
	rmdir /.old-root
}

# Namespaces share the kernel's boot id; a node needs one for each of its boots.
renew_boot_id() {
	cp /proc/sys/kernel/random/uuid /run/lab/boot-id
	chmod 0444 /run/lab/boot-id
	mount --bind /run/lab/boot-id /proc/sys/kernel/random/boot_id
}

record_pid /run/host-proc "$place/pid"
record_pid /proc "$place/pid-in-world"
unset LAB_WORLD
plug_in
build_root
mkdir -p /run/lab /run/lock
hostname "$node"
renew_boot_id
echo "boot $(</run/lab/boot-id)"
if [[ $node == vault ]]; then run_vault; else run_services; fi
