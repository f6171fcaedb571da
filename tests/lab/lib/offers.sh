# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# A server with iSCSI targets and NFS exports, and nodes with devices, for the lists from which users choose.
need_programs tgtd:tgt iscsiadm:open-iscsi mkfs.ext4:e2fsprogs
# shellcheck disable=SC1091
. "$lab_home/lib/nas.sh"

readonly server=${nas#nfs:} open_iqn=iqn.2000-01.test.lab:open chap_iqn=iqn.2000-01.test.lab:chap chap_password=a-long-password
tgt() { in_world env TGT_IPC_SOCKET="$nas_dir/tgt" tgtadm --lld iscsi "$@"; }

# The open target has an empty LUN 1 and ext4 on LUN 2. The other one needs CHAP.
start_server() {
	local unit
	start_nas vms deep/er/store squashed
	truncate -s 64M "$nas_dir"/lun{1,2,3}
	done_ mkfs.ext4 -q -L old "$nas_dir/lun2"
	in_world env TGT_IPC_SOCKET="$nas_dir/tgt" setsid -f tgtd -f --iscsi "portal=$server:3260" </dev/null >"$lab_dir/tgt.log" 2>&1 3>&-
	until_true "the target is up" tgt --op new --mode target --tid 1 -T $open_iqn
	done_ tgt --op new --mode target --tid 2 -T $chap_iqn
	for unit in 1:1 1:2 2:3; do
		done_ tgt --op new --mode logicalunit --tid ${unit%:*} --lun ${unit#*:} -b "$nas_dir/lun${unit#*:}"
	done
	done_ tgt --op bind --mode target --tid 1 -I ALL
	done_ tgt --op bind --mode target --tid 2 -I ALL
	done_ tgt --op new --mode account --user nodes --password $chap_password
	done_ tgt --op bind --mode account --tid 2 --user nodes
	done_ lab exec n1 sh -c 'mount -t tmpfs none /etc/iscsi &&
		echo InitiatorName=iqn.2000-01.test.lab:n1 >/etc/iscsi/initiatorname.iscsi'
}

# The node gets a graphics card for guests, one that shows its console, and two cards in one IOMMU group.
plug_devices() { # NODE
	# shellcheck disable=SC2016	# the node's shell expands it
	done_ lab exec "$1" sh -ec 'mount -t tmpfs none /sys/bus && mkdir -p /sys/bus/pci/devices && cd /sys/bus/pci/devices
		plug() { mkdir $1; echo 0x$2 >$1/class; echo 0x8086 >$1/vendor; echo 0x$3 >$1/device
			ln -s $4 $1/driver; ln -s $5 $1/iommu_group; }
		plug 0000:01:00.0 030000 56c0 vfio-pci 1
		plug 0000:02:00.0 030000 3e92 i915 2 && echo 1 >0000:02:00.0/boot_vga
		plug 0000:03:00.0 020000 1528 vfio-pci 3
		plug 0000:03:00.1 020000 1521 igb 3'
}
