# shellcheck shell=bash disable=SC2154
# a Windows guest of Hyper-V gets virtio drivers on its way: virt-v2v, and a disk that it takes for Windows
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# setup: extra
# limit: 1800
shared=$lab_dir/shared
name=server
disk=$scratch/$name.vhdx
tools=$scratch/tools
phony() { python3 "$lab_home/lib/windows.py" "$@"; }
import() { # DIRECTORY OF TOOLS, OPTION...
	lab exec n1 env VIRTIO_WIN="$1/virtio-win" VIRT_TOOLS_DATA_DIR="$1/virt-tools" \
		LIBGUESTFS_PATH="$appliance" LIBGUESTFS_BACKEND_SETTINGS=force_tcg \
		"$LAB_BUILD/clusterctl/clusterctl" vm import "$disk" --name $name --memory 256M --network br0 "${@:2}"
}
# What virt-v2v starts, down to the machine in which it mounts the disk.
converting() { lab exec n1 pgrep -f '^virt-v2v|^nbdkit|^qemu-nbd|guestfs'; }
mounted() { lab exec n1 pgrep -f '^[^ ]*qemu-system.*guestfs'; }
left_alone() { ! converting; }
has_bridge() { node_of "$1" '"br0" in d["facts"]["bridges"]' | grep -x true; }

need_programs virt-v2v:virt-v2v nbdkit:nbdkit nbdcopy:libnbd-bin hivexregedit:libwin-hivex-perl
[[ -d /usr/share/OVMF ]] || skip "needs apt install ovmf"
. "$lab_home/lib/guestfs.sh"

note "a disk of Hyper-V, of the generation that boots by UEFI"
done_ phony uefi "$scratch/raw"
done_ qemu-img convert -f raw -O vhdx "$scratch/raw" "$disk"
done_ phony tools "$tools"
sum=$(sha256sum "$disk")
for node in $(nodes); do
	done_ lab exec "$node" ip link add br0 type bridge
done
for node in $(nodes); do
	until_true "$node tells of its bridge" has_bridge "$node"
done

note "without drivers to put into it, it is told where they are from, and gets a disk on SATA"
said=$(import /nonexistent --print 2>&1)
has "what it says" "virtio-win.iso \(https://.*rhsrvany.exe \(https://" "$said"
has "its definition" "bus='sata'" "$said"
has "its definition" "offset='localtime'" "$said"

note "interrupted while it is converted"
(import "$tools" || exit 1) >"$scratch/interrupted" 2>&1 &
until_true "its disk is mounted" mounted
done_ lab exec n1 pkill -TERM -x clusterctl
wait $! && fail "an import that got SIGTERM ended well"
until_true "nobody converts any more" left_alone
equal "what is left on the volume" "" "$(ls "$shared/.clusterd/import")"
done_ test ! -e "$shared/$name"
refused 3 'no VM' ctl vm show $name

note "converted, and started"
guests+=("$name")
done_ import "$tools" --stopped
# The first start replaces the wishes for a firmware by the files that libvirt has chosen.
xml=$(ctl vm dumpxml $name)
start_emulated $name
runs $name || fail "$name does not run"
equal "the disk that it came from" "$sum" "$(sha256sum "$disk")"
for part in "bus=.virtio" "<model type=.virtio" "offset=.localtime" "enabled=.no. name=.secure-boot"; do
	has "its definition" "$part" "$xml"
done
service=$(phony registry "$shared/$name/$name-sda" '\ControlSet001\Services\viostor')
has "its driver" 'viostor.sys' "$service"
has "its driver, which is started at boot" '"Start"=dword:00000000' "$service"

remove_vms
rm -r "${shared:?}/$name"
for node in $(nodes); do
	lab exec "$node" ip link del br0
done
