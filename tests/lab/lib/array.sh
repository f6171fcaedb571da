#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The array itself, in the world; its LUNs are sparse files. It is kept by the
# world, and what was written stays when it is started again.
#   tgt  tgtd, a process: quick, but it knows no PREEMPT AND ABORT, and forgets a node's
#        key when that logs in again. At its start it reads the account for CHAP from
#        DIR/array/account: "USER PASSWORD"
#   lio  the kernel's target, hence a small machine of its own: lib/vm/array-init
set -euo pipefail

lab_home=${BASH_SOURCE[0]%/lib/*}
. "$lab_home/lib/common.sh"
. "$lab_home/lib/storage.sh"
lab_open "$1"

lun_file() { printf '%s/array/lun%d' "$dir" "$1"; }

run_tgt() {
	local way lun user password portals=
	for way in $storage_ways; do
		portals+=${portals:+,}portal=$(storage_portal "$way")
	done
	tgtd -f --iscsi "$portals" &
	echo $! >"$dir/array/tgtd.pid"
	wait_until 60 tgt show target >/dev/null 2>&1
	tgt new target --tid 1 -T "$array_target"
	for ((lun = 1; lun <= luns; lun++)); do
		tgt new logicalunit --tid 1 --lun "$lun" -b "$(lun_file "$lun")"
		tgt update logicalunit --tid 1 --lun "$lun" \
			--params "vendor_id=LAB,product_id=ARRAY,scsi_sn=${name#lab-}$lun,scsi_id=$name-lun$lun"
	done
	if [[ -e $dir/array/account ]]; then
		read -r user password <"$dir/array/account"
		tgt new account --user "$user" --password "$password"
		tgt bind account --tid 1 --user "$user"
	fi
	tgt bind target --tid 1 -I ALL
	echo "array ready"
	wait
}

tgt() { # OPERATION MODE OPTION...
	tgtadm --lld iscsi --op "$1" --mode "$2" "${@:3}"
}

run_lio() {
	local way lun port options=()
	for way in $storage_ways; do
		port=$(storage_port "$way" array)
		ip link delete "$port" 2>/dev/null || true
		ip tuntap add "$port" mode tap
		ip link set "$port" master "$(storage_switch "$way")" up
		options+=(-netdev "tap,id=$port,ifname=$port,script=no,downscript=no"
			-device "virtio-net-pci,netdev=$port,romfile=,mac=02:0a:$((way + 4))f:00:00:fe")
	done
	for ((lun = 1; lun <= luns; lun++)); do
		options+=(-drive "id=lun$lun,file=$(lun_file "$lun"),format=raw,if=virtio,discard=unmap")
	done
	rm -f "$dir"/array/monitor.{in,out}
	mkfifo "$dir"/array/monitor.{in,out}
	exec qemu-system-x86_64 -name array -nodefaults -no-user-config -display none -accel tcg \
		-cpu qemu64,+pclmulqdq -m 256 -kernel "$dir/machine/vmlinux" -initrd "$dir/machine/array-initrd" \
		-append "console=ttyS0 quiet loglevel=1 mitigations=off cryptomgr.notests no_timer_check tsc=unstable clocksource=hpet" \
		-serial stdio -chardev "pipe,id=monitor,path=$dir/array/monitor" -mon monitor "${options[@]}"
}

mkdir -p "$dir/array"
for ((lun = 1; lun <= luns; lun++)); do
	[[ -e $(lun_file "$lun") ]] || truncate -s "${lun_mib}M" "$(lun_file "$lun")"
done
"run_$storage"
