# shellcheck shell=bash disable=SC2154
# the files of a backup are mounted, read-only, and its point stays meanwhile
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 1
# set: long
# setup: extra
# limit: 1800
. "$lab_home/lib/points.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/guestfs.sh"
old=$scratch/old
mount_point() {
	lab exec "$via" env LIBGUESTFS_PATH="$appliance" LIBGUESTFS_BACKEND_SETTINGS=force_tcg \
		"$LAB_BUILD/clusterctl/clusterctl" vm backup mount --from "$store" data "$@"
}
mkdir -p "$old" "$scratch/files"
echo precious >"$scratch/files/letter"
done_ mke2fs -q -t ext4 -d "$scratch/files" "$scratch/disk.raw" 8M
add data --stopped
make_point data 1 frozen "$scratch/disk.raw"

refused 2 'DIR is missing' mount_point
refused 1 'not empty' mount_point "$scratch/files"
refused 1 'no backup is mounted' ctl vm backup unmount "$old"

note "a disk without an operating system shows its only file system"
sed -i 's/"damaged": false/"damaged": true/' "$point/backup.json"
said=$(mount_point 2026-01-01 "$old" 2>&1) || fail "it is not mounted: $said"
has "the warning" "is damaged" "$said"
equal "the file" precious "$(lab exec "$via" cat "$old/letter")"
refused 1 'Read-only' lab exec "$via" touch "$old/new"
refused 1 'being read' ctl vm backup remove data --all --yes --from "$store"
done_ ctl vm backup unmount "$old"
equal "what is left" "" "$(lab exec "$via" ls "$old")"
done_ ctl vm backup verify data --sums --from "$store"
done_ ctl vm backup remove data --all --yes --from "$store"

note "a point that the cluster has made, and that is built on another one"
add_vault
store=/var/vault
cp "$scratch/disk.raw" "$lab_dir/shared/disks/data.raw"
done_ ctl vm set data backup_keep=2
done_ ctl vm backup now data
echo dearer >"$scratch/files/letter"
done_ mke2fs -F -q -t ext4 -d "$scratch/files" "$lab_dir/shared/disks/data.raw" 8M
done_ ctl vm backup now data
equal "how the disk was copied" compared "$(kind_in "$(last_point data)" vda)"
done_ mount_point "$old"
equal "the file" dearer "$(lab exec "$via" cat "$old/letter")"
done_ ctl vm backup unmount "$old"

note "an encrypted point"
done_ ctl vm backup encrypt --secret-stdin <<<"passphrase=five words make a passphrase"
done_ ctl vm backup now data
done_ mount_point "$old"
equal "the file" dearer "$(lab exec "$via" cat "$old/letter")"
done_ ctl vm backup unmount "$old"
