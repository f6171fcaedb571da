#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The boot of a node that is a machine, from where it has a root; what lib/node.sh
# is for one of namespaces.
set -euo pipefail

export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8
lab_home=${BASH_SOURCE[0]%/lib/*}
. "$lab_home/lib/common.sh"
. "$lab_home/lib/inside.sh"
. "$lab_home/lib/storage.sh"
. "$lab_home/lib/vm/apparmor.sh"
lab_open "$1"
node=$2
id=${node#n}

# What one node writes, all others must see at once. So nothing but what is
# mapped is kept in a node's memory.
attach() { # TAG PLACE
	mkdir -p "$2"
	mount -t 9p -o trans=virtio,version=9p2000.L,msize=512000,cache=mmap "$1" "$2"
}

# /etc and /var are the node's disk. Sockets cannot be reached on 9p: where libvirt
# has some, memory is mounted.
mount_all() {
	mkdir -p /lib/modules
	mount --bind "$dir/machine/modules" /lib/modules
	mount -t tmpfs -o mode=755 run /run
	mkdir -p /run/lab /run/lock /dev/pts /dev/shm
	ln -s /proc/self/fd /dev/fd
	mount -t devpts -o mode=620,ptmxmode=666 pts /dev/pts
	mount -t tmpfs -o mode=1777 shm /dev/shm
	attach disk /run/lab/disk
	mount --bind /run/lab/disk/etc /etc
	mount --bind /run/lab/disk/var /var
	attach shared "$(shared_place)"
	mkdir -p /var/lib/libvirt/qemu
	mount -t tmpfs -o mode=755 qemu /var/lib/libvirt/qemu
}

hand_out_counters() {
	attach counters /run/lab/counters
	mkdir -m 0777 "$counters"
	/usr/bin/python3 -IS "$lab_home/../reach/hand_out.py" "$counters" "/run/lab/counters/$(</proc/sys/kernel/random/boot_id)" &
}

# All cards at once: here, each program takes a while to begin. They have the order
# in which lib/vm/node.sh names them.
plug_in() { # NETWORK...
	local card=0 network
	echo "link set lo up"
	for network; do
		echo "address add $network.$id/24 dev eth$card"
		echo "link set eth$card up"
		card=$((card + 1))
	done
}

# iSCSI's and DLM's places, which an init system and udev would make.
prepare_storage() {
	modprobe -a configfs iscsi_tcp sd_mod sg dlm gfs2 dm-multipath
	mount -t configfs configfs /sys/kernel/config
	mkdir -p /run/lock/iscsi /dev/misc /run/udev/rules.d
	cp "$lab_home/../../csv/driver/57-clusterd.rules" /run/udev/rules.d/
	ln -s ../dlm-control ../dlm-monitor ../dlm_plock /dev/misc/
}

# What systemd does early in a boot.
keep_crash_logs() {
	mount -t pstore pstore /sys/fs/pstore
	/lib/systemd/systemd-pstore
	"$lab_home/lib/journald.sh" yes
}

# One that cannot boot is off, so that this is seen.
trap 'echo o >/proc/sysrq-trigger; sleep 60' EXIT
# Without a udev, devices have the names that the kernel gives them, in the order of lib/vm/node.sh.
mount_all
! grep -qz "^counters" /sys/bus/virtio/drivers/9pnet_virtio/*/mount_tag || hand_out_counters
hostname "$node"
modprobe -a virtio_net kvm-amd ${spare_cards:+tun}
echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6
networks=(10.77.0 10.78.0)
for way in ${storage:+$storage_ways}; do
	networks+=("$(storage_network "$way")")
done
plug_in "${networks[@]}" | ip -batch -
if [[ -n $storage ]]; then
	prepare_storage
fi
[[ -z $crash_logs ]] || keep_crash_logs
cd /
wrap_qemu
give_programs
if [[ -n $confined ]]; then
	enforce_rules
fi
echo "boot $(</proc/sys/kernel/random/boot_id), $(sed -n 's/^model name.*: //p;T;q' /proc/cpuinfo)"
read -r < <(exec /usr/bin/python3 -I "$lab_home/lib/vm/agent.py" serve "10.78.0.$id" "$agent_port")
run_services
