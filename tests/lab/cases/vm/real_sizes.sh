# shellcheck shell=bash disable=SC2154
# a VM with 30 disks, and a thin disk of 64 TiB, go through snapshots, backups, a restore and moves
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 900
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
of_disks() { # NAME FIELD
	vm_of "$1" '" ".join(k["'"$2"'"] for k in sorted(d["essence"]["disks"], key=lambda k: k["target"].rjust(4)))'
}
sources() { of_disks "$1" source; }
here() { sed "s|/clusterstorage|$lab_dir/shared|g; s|/var/second|$second|g"; }
# The guests have no system, so QEMU writes for them.
write_in() { # NAME DISK-NUMBER BYTE OFFSET
	done_ lab exec "$(owner "$1")" virsh qemu-monitor-command "$1" --hmp \
		"qemu-io -d /machine/peripheral/virtio-disk$2/virtio-backend \"write -P $3 $4 64k\""
}
holds() { # IMAGE BYTE OFFSET
	qemu-io -r -U -c "read -P $2 $3 64k" "$1" >/dev/null || fail "$1 lacks the bytes $2 at $3"
}
small=(--memory 32M --cpus 1 --firmware bios)

add_vault
add_second_volume

note "30 disks"
guests+=(wide copy)
disks=()
for _ in {1..29}; do disks+=(--disk "shared:1M,thin,format=qcow2"); done
done_ ctl vm add wide "${small[@]}" "${disks[@]}" --stopped
done_ ctl vm disk add wide shared:1M
equal "its disks" "$(echo vd{a..z} vda{a..d})" "$(of_disks wide target)"
files=$(sources wide)
has "the file of the last one" '/vdad\.qcow2$' "$files"
done_ ctl vm start wide
write_in wide 0 1 0
done_ ctl vm snapshot add wide one
write_in wide 29 2 0
done_ ctl vm migrate wide --live
note "backup"
done_ ctl vm backup now wide
until_true "its snapshot is merged" is_tidy wide
note "restore"
done_ ctl vm backup restore wide --as copy
read -ra restored <<<"$(sources copy | here)"
equal "restored disks" 30 ${#restored[@]}
holds "${restored[0]}" 1 0
holds "${restored[29]}" 2 0
note "merge"
done_ ctl vm snapshot remove wide one
equal "its files after the merge" "$files" "$(sources wide)"
done_ ctl vm stop wide --force
holds "$(disk_of wide vdad | here)" 2 0

note "64 TiB"
guests+=(deep)
last=$(((64 << 40) - 65536))
done_ ctl vm add deep "${small[@]}" --disk shared:32T,thin,format=qcow2
done_ ctl vm disk grow deep vda 64T
write_in deep 0 3 $last
done_ ctl vm snapshot add deep one
write_in deep 0 4 $((40 << 40))
note "backup"
done_ ctl vm backup now deep
until_true "its snapshot is merged" is_tidy deep
holds "$vault/$(last_point deep)/vda.qcow2" 3 $last
holds "$vault/$(last_point deep)/vda.qcow2" 4 $((40 << 40))
done_ ctl vm snapshot remove deep one

note "a move, with clusters of 2 MiB: those of 64 KiB would make QEMU write 8 GiB of tables"
done_ ctl vm stop deep --force
image=$(disk_of deep vda | here)
holds "$image" 4 $((40 << 40))
qemu-img create -q -f qcow2 -o cluster_size=2M "$image" 64T
qemu-io -c "write -P 5 $last 64k" "$image" >/dev/null
done_ ctl vm disk move deep vda second
image=$(disk_of deep vda | here)
has "the copy" "\.second/.*64 TiB.*cluster_size: 2097152" "$(qemu-img info "$image" | xargs)"
holds "$image" 5 $last
