# shellcheck shell=bash disable=SC2154
# compressed images and the disks of other hypervisors become disks by every way in, and other files are named
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# limit: 600
. "$lab_home/lib/spec.sh"
need_programs xz:xz-utils zstd:zstd bzip2:bzip2
shared=$lab_dir/shared plain=$scratch/plain.raw
left() { find "$shared" -type f \( -path '*/images/*' -o -path '*/.clusterd/import/*' \) -printf '%P\n' | sort | xargs; }
same() { done_ qemu-img compare -q -F raw "$1" "$plain"; }
truncate -s 16M "$plain"
head -c 200k /dev/urandom | dd of="$plain" bs=1M seek=4 conv=notrunc status=none
for format in vmdk vhdx vdi qcow2; do qemu-img convert -O $format "$plain" "$scratch/a.$format"; done
qemu-img convert -O vpc -o subformat=fixed,force_size=on "$plain" "$scratch/a.vhd"
cp "$plain" "$scratch/a.raw"
for program in gzip xz 'zstd -q' bzip2; do $program -k "$scratch/a.raw"; done
xz -k "$scratch/a.qcow2" "$scratch/a.vmdk"

note "a spec converts or names a file that was copied to a volume"
name=made
from() { apply '"power": "stopped", "memory_mib": 64, "firmware": "bios",
	"disks": [{"volume": "shared", "format": "raw", "image": "shared:copied.img"}]'; }
cp "$scratch/a.raw.xz" "$shared/copied.img"
refused 1 'compressed with xz.*image upload' from
echo '<html>Please log in</html>' | tee "$scratch/page.img" >"$shared/copied.img"
refused 1 'it is a web page' from
# A guest could write such a descriptor into its raw disk.
lab exec n1 qemu-img create -q -f vmdk -o subformat=monolithicFlat /clusterstorage/copied.img 1M
refused 1 'depends on another file' from
cp "$scratch/a.vhdx" "$shared/copied.img"
done_ from
same "$shared/made/vda.raw"
