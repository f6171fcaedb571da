# shellcheck shell=bash disable=SC2154
# a disk that is a block device is backed up while its guest runs, moves and is powered off
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# limit: 600
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
name=on-device
disks=$lab_dir/shared/$name
its_disk() { vm_of $name '" ".join(d["essence"]["disks"][0][k] for k in ("kind", "format"))'; }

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

for _ in 1 2; do
	low=$(last_step)
	done_ ctl vm backup now $name
	steps_catch_up
	point_is_between "$(last_point $name)" "$low" "$(last_step)"
done
equal "its hardware" "$hardware" "$(vm_of $name 'd["essence"]["digest"]')"

note "it moves and boots on top of its device"
done_ ctl settings set backup.bandwidth_mib_s 1
done_ ctl vm backup now $name --full --no-wait
until_true "it is being copied" job_is $name copying
equal "its disk" "file qcow2" "$(its_disk)"
done_ ctl vm migrate $name --live
check_by_boot $name
done_ ctl vm backup cancel $name
done_ ctl settings set backup.bandwidth_mib_s 0
until_true "its snapshot is merged" is_tidy $name
equal "its disk" "block raw" "$(its_disk)"
done_ ctl vm migrate $name --live
check_by_boot $name

done_ ctl vm stop $name --force
steps_catch_up
done_ ctl vm backup now $name
point_is_between "$(last_point $name)" "$(last_step)" "$(last_step)"
equal "what is left of its snapshots" "" "$(find "$lab_dir/shared" -maxdepth 1 -name "$name.*")"
equal "changes by other tools" 0 "$(count_events snapshot.lost,vm.change-adopted,vm.changed-outside)"
