# shellcheck shell=bash disable=SC2154
# a disk that is a block device is tracked, and backed up while its guest runs, moves and is powered off
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
# limit: 900
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
name=on-device
disks=$lab_dir/shared/$name
its_disk() { vm_of $name '" ".join(d["essence"]["disks"][0][k] for k in ("kind", "format"))'; }
monitor() { lab exec "$(owner $name)" virsh qemu-monitor-command $name "$@"; }

# The stepping guest soon writes all of its part again, which would hide a write that a point has missed.
scribbles=0
scribble() { # [QEMU-IO-COMMAND]
	local command=${1:-write -P $((scribbles + 1)) $((16 + scribbles))M 4k}
	((++scribbles))
	equal "QEMU's answer to $command" "" \
		"$(monitor --hmp "qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend \"$command\"" | tr -d '\r\n')"
}

back_up() { # KIND OF vda
	local low point
	scribble
	steps_on
	low=$(last_step)
	done_ ctl vm backup now $name
	steps_catch_up
	point=$(last_point $name)
	point_is_between "$point" "$low" "$(last_step)"
	done_ cmp --ignore-initial=8M "$scratch/vda.point" "$scratch/vda"
	equal "how the device was copied" "$1" "$(kind_in "$point" vda)"
}

begin_slow_backup() {
	done_ ctl settings set backup.bandwidth_mib_s 1
	done_ ctl vm backup now $name --full --no-wait
	until_true "it is being copied" job_is $name copying
}

cancel_backup() {
	done_ ctl vm backup cancel $name
	done_ ctl settings set backup.bandwidth_mib_s 0
	until_true "its snapshot is merged" is_tidy $name
}

add_stepping $name
add_vault
# A link on a volume leads to a loop device, as those of an lvm volume lead to its disks.
mv "$disks/vda.raw" "$scratch/vda"
truncate -s 256M "$scratch/vda" # minutes at the limit below
device=$(losetup --find --show "$scratch/vda") || skip "needs a loop device"
trap 'kill "${steps_listeners[@]}"; losetup --detach "$device"; rm -rf "$scratch"' EXIT
ln -s "$device" "$disks/vda.raw"
done_ ctl vm remove $name
sed "0,/type='file'/s//type='block'/; 0,/source file=/s//source dev=/" "$scratch/$name.xml" >"$scratch/device.xml"
done_ ctl vm add - <"$scratch/device.xml"
steps_on
hardware=$(vm_of $name 'd["essence"]["digest"]')

back_up full
scribble 'write -z 16M 4k'
back_up tracked
read_bytes=$(vm_of $name 'd["backup"]["last"]["read_bytes"]')
note "$read_bytes bytes were read"
((read_bytes < 10 << 20)) || fail "more was read than the guest has written"
equal "its hardware" "$hardware" "$(vm_of $name 'd["essence"]["digest"]')"

note "writes before and during a backup that fails, and restarts of the daemons"
scribble
begin_slow_backup
scribble
cancel_backup
lab service "$(owner $name)" restart libvirtd
lab service "$(owner $name)" restart clusterd
until_true "all are up" all_up
back_up tracked
equal "its bitmaps, and carriers of them" "2 0" "$(monitor query-named-block-nodes | field '"%d %d" % (
	sum(str(n["dirty-bitmaps"]).count("clusterd-") for n in d["return"] if n["drv"] == "host_device"),
	sum("fdset" in n["file"] for n in d["return"]))')"

note "the device grows"
head -c 1M /dev/urandom >>"$scratch/vda"
done_ losetup --set-capacity "$device"
done_ lab exec "$(owner $name)" virsh blockresize $name vda 257M
scribble 'write -P 99 256M 4k'
back_up tracked

note "it writes on another node, and comes back"
home=$(owner $name)
done_ ctl vm migrate $name --live
scribble
done_ ctl vm migrate $name "$home" --live
back_up compared
back_up tracked

note "it moves and boots on top of its device"
begin_slow_backup
scribble
equal "its disk" "file qcow2" "$(its_disk)"
done_ ctl vm migrate $name --live
check_by_boot $name
cancel_backup
back_up compared
equal "its disk" "block raw" "$(its_disk)"
done_ ctl vm migrate $name --live
check_by_boot $name

done_ ctl vm stop $name --force
steps_catch_up
done_ ctl vm backup now $name
point_is_between "$(last_point $name)" "$(last_step)" "$(last_step)"
equal "what is left of its snapshots" "" "$(find "$lab_dir/shared" -maxdepth 1 -name "$name.*")"
equal "changes by other tools" 0 "$(count_events snapshot.lost,vm.change-adopted,vm.changed-outside)"
