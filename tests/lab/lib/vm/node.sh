#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A node's machine: its wires, and the QEMU that this becomes. tini above it is
# what the lab takes for the node; it ends with QEMU, and QEMU with it.
set -euo pipefail

lab_home=${BASH_SOURCE[0]%/lib/*}
. "$lab_home/lib/common.sh"
. "$lab_home/lib/storage.sh"
lab_open "$1"
node=$2
place=$dir/nodes/$node
id=${node#n}

# As in lib/node.sh: one to the switch, and one for ticks and the lab's own
# commands, which `cut` does not touch.
plug_wire() { # PORT BRIDGE
	ip link delete "$1" 2>/dev/null || true
	ip tuntap add "$1" mode tap
	ip link set "$1" master "$2"
}

card() { # PORT PREFIX [OPTIONS]
	printf '%s\n' -netdev "tap,id=$1,ifname=$1,script=no,downscript=no" \
		-device "virtio-net-pci,netdev=$1,romfile=,mac=02:$2:00:00:$(printf %02x "$id")${3:-}"
}

# Roots of directories that the node mounts by their tags.
share() { # TAG PATH OPTIONS
	printf '%s\n' -virtfs "local,mount_tag=$1,path=$2,security_model=none,multidevs=remap$3"
}

record_pid /run/host-proc "$place/pid"
record_pid /proc "$place/pid-in-world"
plug_wire "$node" br0
if [[ ! -e $place/cut ]]; then
	ip link set "$node" up
fi
plug_wire "tick$id" ticks
ip link set "tick$id" up type bridge_slave isolated on
if [[ -n $storage ]]; then
	for way in $storage_ways; do
		plug_wire "$(storage_port "$way" "$node")" "$(storage_switch "$way")"
		[[ -e $place/cut-storage-$way ]] || ip link set "$(storage_port "$way" "$node")" up
	done
fi
for spare in $spare_cards; do
	plug_wire "$node-$spare" guests
	ip link set "$node-$spare" up mtu 9000
done
rm -f "$place"/monitor.{in,out}
mkfifo "$place"/monitor.{in,out}

mapfile -t devices < <(
	card "$node" 0a:4d
	card "tick$id" 0a:4e
	for way in ${storage:+$storage_ways}; do
		card "$(storage_port "$way" "$node")" "0a:$((way + 4))f"
	done
	for spare in $spare_cards; do
		card "$node-$spare" "0a:9$spare" ,host_mtu=9000
	done
	[[ -z $crash_logs ]] || printf '%s\n' -device acpi-erst,memdev=erst \
		-object "memory-backend-file,id=erst,mem-path=$place/erst,size=64K,share=on"
	share root / ,readonly=on
	share disk "$place" ""
	share shared "$dir/shared" ""
	[[ ! -d $counters ]] || share counters "$counters" ""
)
kernel_options="console=ttyS0 quiet loglevel=1 mitigations=off cryptomgr.notests no_timer_check"
# QEMU translates a program again for each address at which it is loaded, so addresses are not random.
kernel_options+=" norandmaps randomize_kstack_offset=off init_on_alloc=0 nowatchdog"
kernel_options+=" tsc=unstable clocksource=hpet lab.home=$lab_home lab.dir=$dir lab.node=$node"
[[ ! -d $counters ]] || kernel_options+=" lab.measured=${lab_home%/tests/lab}"
rm -f "$place/broken"
status=0
# A second CPU would cost two thirds more: each spins while it waits for the other, which may not be running.
qemu-system-x86_64 -name "$node" -nodefaults -no-user-config -display none \
	-accel tcg -cpu "$(cpu_of "$node"),+svm,+npt" -smp 1 -m "$memory_mib" \
	-kernel "$dir/machine/vmlinux" -initrd "$dir/machine/initrd" -append "$kernel_options" \
	-serial stdio -chardev "pipe,id=monitor,path=$place/monitor" -mon monitor "${devices[@]}" || status=$?
# The plug pulled is 0. All else is the emulator's own end, and no fault of what ran in it.
((status == 0)) || echo "$status" >"$place/broken"
