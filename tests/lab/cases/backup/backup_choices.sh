# shellcheck shell=bash disable=SC2154
# a restore point is pinned, a disk is left out, and a damaged point is restored anyway
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# limit: 600
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
name=stepper
points() { ctl vm backup list $name --json | field "$1"; }
back_up() {
	done_ ctl vm backup now $name
	until_true "its snapshot is merged" is_tidy $name
	point=$(last_point $name)
}

add_vault
add_stepping $name 16M
qemu-io -c 'write -P 7 8M 8M' "$lab_dir/shared/$name/vdb.qcow2" >/dev/null
done_ ctl vm set $name backup_keep=1
done_ ctl vm start $name
steps_on
back_up
first=$point

note "a pinned point stays"
refused 2 'one line' ctl vm backup pin $name --note $'two\nlines'
done_ ctl vm backup pin $name --note '<b>before the upgrade</b>'
back_up
back_up
equal "the points" "True False" "$(points '" ".join(str(p["pinned"]) for p in d)')"
has "the list" 'pinned.*<b>before the upgrade</b>' "$(ctl vm backup list $name)"
refused 1 'is pinned' ctl vm backup remove $name --all --yes
equal "the points that are left" 2 "$(points 'len(d)')"

note "damage in the heir's second disk leaves the first disk of the older point alone"
done_ ctl vm backup unpin $name "${first#*/}"
cp "$vault/$point/vdb.qcow2" "$scratch/heir"
printf damage | dd of="$vault/$point/vdb.qcow2" bs=1k seek=100 conv=notrunc status=none
refused 1 'is damaged.*is kept' ctl vm backup remove $name "${first#*/}" --yes
done_ ctl vm backup verify $name "${first#*/}" --sums
cp "$scratch/heir" "$vault/$point/vdb.qcow2"
done_ ctl vm backup verify $name --sums
done_ ctl vm backup pin $name "${first#*/}"

note "a disk is left out"
refused 1 'no writable disk' ctl vm set $name backup_skip=vdx
refused 1 'every disk' ctl vm set $name backup_skip=vda,vdb
done_ ctl vm set $name backup_skip=vdb
back_up
equal "the disks of the point" vda "$(points '" ".join(k["target"] for k in d[-1]["disks"])')"
has "the list" without:vdb "$(ctl vm backup list $name)"
done_ ctl vm stop $name --force
image=$(disk_of $name vdb)
for each in "$point" "$first"; do
	has "the restore" "vdb will be left unchanged" "$(ctl vm backup restore $name "${each#*/}" --in-place --yes 2>&1)"
	equal "its image" "$image" "$(disk_of $name vdb)"
done
done_ ctl vm disk remove $name vdb
equal "the setting without that disk" "" "$(vm_of $name 'd["backup"]["skip"]')"

note "a damaged header is read past while the image has a hard link, and then repaired"
cp "$vault/$first/vdb.qcow2" "$scratch/base"
printf damage | dd of="$vault/$first/vdb.qcow2" conv=notrunc status=none
ln "$vault/$first/vdb.qcow2" "$vault/link"
has "the restore" 'header of vdb.qcow2.*copy is read instead' "$(ctl vm backup restore $name "${first#*/}" --as past 2>&1)"
done_ qemu-img compare "$scratch/base" "$lab_dir/shared/past/vdb.qcow2"
refused 1 'cannot be repaired' ctl vm backup verify $name "${first#*/}" --sums
rm "$vault/link"
has "the verification" 'was repaired from its copy.*passed' "$(ctl vm backup verify $name "${first#*/}" --sums 2>&1)"
done_ cmp "$scratch/base" "$vault/$first/vdb.qcow2"

note "a damaged point"
offset=$(qemu-img map --output json "$vault/$first/vdb.qcow2" |
	field '[e["offset"] + (9 << 20) - e["start"] for e in d if e["data"] and e["start"] <= 9 << 20][-1]')
printf damage | dd of="$vault/$first/vdb.qcow2" bs=1 seek="$offset" conv=notrunc status=none
refused 1 'is damaged.*--damaged' ctl vm backup restore $name "${first#*/}" --as rest
refused 2 'never replaces' ctl vm backup restore $name "${first#*/}" --damaged --in-place
equal "the ranges" "vdb $((9 << 20)) 65536" "$(ctl vm backup restore $name "${first#*/}" --as rest --damaged --json |
	field '" ".join(str(r[k]) for r in d["damaged"] for k in ("target", "offset", "length"))')"
equal "its state" stopped "$(state rest)"
done_ qemu-io -c 'read -P 7 8M 1M' -c 'read -P 7 9280k 7104k' "$lab_dir/shared/rest/vdb.qcow2"
truncate -s -1M "$vault/$first/vdb.qcow2"
has "a file that was cut off" "may be damaged.*may be damaged" \
	"$(ctl vm backup restore $name "${first#*/}" --damaged --disk vdb --to /var/cut.raw 2>&1)"
done_ ctl vm backup unpin $name "${first#*/}"
done_ ctl vm backup remove $name --all --yes
