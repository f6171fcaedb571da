# shellcheck shell=bash disable=SC2154
# a cluster of the last release is upgraded while a share is not mounted: only the real share gets the mark
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh --create
# build: last
# limit: 700
. "$lab_home/lib/upgrade.sh"
. "$lab_home/lib/share.sh"
mark_is() { [[ $(vms_volume 'd["mark_state"]' | tee /dev/stderr) == "$1" ]]; }
has_proof() { lab exec "$1" sh -c 'ls /var/vms/.clusterd-volume-*.node-*'; }

mkdir -m 777 "$share"
for node in n1 n2 n3; do mount_share $node; done
done_ ctl volume add vms dir:/var/vms --declared-shared
add_on_share staying n2
one_boot=$(boot staying)
unmount_share n1
unmount_share n3
for node in n1 n2 n3; do install_on $node; done

note "below the new level, the volume works as before, with a warning"
done_ is_missing_on ""
has "volume list" 'Warning: volume vms has no mark yet.*cluster upgrade' "$(ctl volume list 2>&1)"
refused 1 'cluster upgrade' ctl_on n2 volume mark vms
equal "marks" "" "$(find "$share" -name '.clusterd-volume-*')"

note "one node of three proves nothing"
raise_level
for node in n1 n2 n3; do until_true "$node has left its proof" has_proof $node; done
done_ mark_is unproven
done_ is_missing_on ""
has "status" 'WARNING.*volume vms has no mark yet' "$(status)"

note "two nodes see each other's files"
mount_share n3
until_true "the volume has its mark" mark_is marked
until_true "n1 lacks the volume" is_missing_on n1
refused 1 'lacks its mark' ctl_on n1 vm add new --memory 64M --disk vms:16M --firmware bios
equal "disks on the system disk of n1" "" "$(disks_on_own_disk n1)"
moves_live staying n3
mount_share n1
until_true "all have the volume" is_missing_on ""
moves_live staying n1
equal "the boot of staying" "$one_boot" "$(boot staying)"
