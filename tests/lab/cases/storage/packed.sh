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

note "a spec copies a raw disk as it is, whatever its guest has written"
tar -C "$scratch" -cf "$scratch/guest.tar" plain.raw
for file in a.vhdx a.raw.gz guest.tar; do
	name=of-${file##*.}
	cp "$scratch/$file" "$shared/guest.raw"
	truncate -s 32M "$shared/guest.raw"
	done_ apply '"power": "stopped", "memory_mib": 64, "firmware": "bios",
		"disks": [{"volume": "shared", "format": "raw", "image": "shared:guest.raw"}]'
	done_ cmp "$shared/$name/vda.raw" "$shared/guest.raw"
done

note "uploads"
for file in a.raw.{gz,xz,zst,bz2} a.{vmdk,vhdx,vdi,vhd} a.vmdk.xz; do
	done_ ctl image upload shared "$scratch/$file" --checksum "$(sha256sum <"$scratch/$file" | cut -d ' ' -f 1)"
	equal "the files of $file" images/a.raw "$(left)"
	done_ cmp "$shared/images/a.raw" "$plain"
	(($(stat -c %b "$shared/images/a.raw") < 8192)) || fail "the zeros of $file take space"
	done_ ctl image remove shared:images/a.raw --yes
done
equal "the wrappings" "xz vmdk" \
	"$(ctl image upload shared "$scratch/a.vmdk.xz" --name b.qcow2 --json | field '" ".join(d["unpacked"])')"
same "$shared/images/b.qcow2"
done_ ctl image upload shared "$scratch/a.qcow2.xz"
done_ cmp "$shared/images/a.qcow2" "$scratch/a.qcow2"
genisoimage -quiet "$scratch/page.img" | gzip >"$scratch/a.iso.gz"
done_ ctl image upload shared "$scratch/a.iso.gz"
equal "the mode of an ISO" 644 "$(stat -c %a "$shared/iso/a.iso")"
rm "$shared"/images/*

note "uploads that are refused"
refuse() { refused 1 "$1" ctl image upload "${3:-shared}" "$scratch/$2" --name bad.img; }
refuse 'it is a web page' page.img
tar -C "$scratch" -cf "$scratch/a.tar" plain.raw
xz -k "$scratch/a.tar"
refuse 'it is an archive' a.tar
refuse 'it is an archive' a.tar.xz
for ending in gz xz zst bz2; do
	head -c -9 "$scratch/a.raw.$ending" >"$scratch/short"
	refuse 'damaged or incomplete' short
done
gzip -k "$scratch/a.raw.xz"
refuse 'holds another xz file' a.raw.xz.gz
qemu-img create -q -f qcow2 -b "$plain" -F raw "$scratch/thin.qcow2"
qemu-img convert -f raw -O vmdk "$scratch/thin.qcow2" "$scratch/hides.vmdk"
gzip "$scratch/thin.qcow2"
refuse 'depends on another file' thin.qcow2.gz
refuse 'depends on another file' hides.vmdk
qemu-img create -q -f vmdk -b "$scratch/a.vmdk" -F vmdk "$scratch/delta.vmdk"
refuse 'only the changes to' delta.vmdk
printf '# Disk DescriptorFile\nversion=1\nCID=1\nparentCID=ffffffff\ncreateType="monolithicFlat"\nRW 2048 FLAT "%s" 0\n' \
	"$plain" >"$scratch/flat.vmdk"
refuse 'depends on another file' flat.vmdk
# If qemu-img tried to open the extent, the error would say that it is missing.
sed "s|$plain|$scratch/missing|" "$scratch/flat.vmdk" >"$scratch/names.vmdk"
refuse 'depends on another file' names.vmdk
# A header without a capacity stands for the descriptor in its sector 1.
printf 'KDMV\1' >"$scratch/empty.vmdk"
printf '\1' | dd of="$scratch/empty.vmdk" bs=1 seek=28 status=none
dd if="$scratch/names.vmdk" of="$scratch/empty.vmdk" seek=1 conv=sync status=none
refuse 'depends on another file' empty.vmdk
head -c 16M /dev/zero | tr '\0' '\377' | zstd -q >"$scratch/full.zst"
for _ in {1..80}; do cat "$scratch/full.zst"; done >"$scratch/bomb.zst"
refuse 'exceeds the limit' bomb.zst
qemu-img create -q -f vhdx "$scratch/long.vhdx" 3T
refuse 'exceeds the limit' long.vhdx
# All entries of the block table, which qemu-img puts at 2 MiB, get the only block.
qemu-img create -q -f vhdx -o block_size=1M,block_state_zero=on "$scratch/bomb.vhdx" 3G
qemu-io -c 'write -q -P 1 0 1M' "$scratch/bomb.vhdx"
python3 -c 'import sys; f = open(sys.argv[1], "r+b"); f.seek(2 << 20); f.write(f.read(8) * 3071)' "$scratch/bomb.vhdx"
refuse 'exceeds the limit' bomb.vhdx
refused 1 'apt install xz-utils' lab exec n1 env PATH=/nowhere "$LAB_BUILD/clusterctl/clusterctl" image upload shared \
	"$scratch/a.raw.xz"
equal "what is left" "" "$(left)"
mkdir "$scratch/small"
lab exec n1 mount -t tmpfs -o size=4m none "$scratch/small"
done_ ctl volume add small "dir:$scratch/small" --declared-shared
refuse 'is too large' full.zst small
lab exec n1 mount -o remount,size=1g "$scratch/small"
refuse 'is too large' bomb.vhdx small
equal "what is left" "" "$(lab exec n1 find "$scratch/small" -name '*bad*')"

note "an upload is cancelled while it unpacks"
. "$lab_home/lib/jobs.sh"
head -c 64M /dev/zero | zstd -q >"$scratch/zeros.zst"
python3 -c 'import sys; sys.stdout.buffer.write(sys.stdin.buffer.read() * 8000)' <"$scratch/zeros.zst" >"$scratch/long.raw.zst"
before=$(newest_job)
ctl image upload shared "$scratch/long.raw.zst" >"$scratch/terminal" 2>&1 &
sender=$!
until_true "the upload is listed" has_job_after "$before"
job=$(newest_job)
until_true "it unpacks" job_shows 'unpacking the zst file'
done_ ctl operation cancel "$job"
! wait $sender || fail "a cancelled upload has succeeded"
equal "what is left" "" "$(left)"

note "imports"
import() { ctl vm import "$@" --volume shared --bus sata --format raw --memory 64M --stopped; }
done_ import "$scratch/a.raw.zst" "$scratch/a.vmdk.xz" --name packed
same "$shared/packed/sda.raw"
same "$shared/packed/sdb.raw"
refused 1 'already exists' import "$scratch/a.raw.zst" --name packed
refused 1 'damaged or incomplete' import "$scratch/short" --name bad
refused 1 'it is an archive' import "$scratch/a.tar.xz" --name bad
refused 1 'not in the same directory' import "$scratch/thin.qcow2.gz" --name bad
has "a preview" '<name>shown' "$(import "$scratch/a.raw.gz" --name shown --print)"
equal "what is left" "" "$(left)"

note "a described disk is unpacked only if its description says that it is packed"
cp "$scratch/a.raw.gz" "$scratch/vm-100-disk-0.raw"
truncate -s 1M "$scratch/vm-100-disk-0.raw"
printf '%s\n' 'name: guest' 'memory: 64' 'scsi0: local:100/vm-100-disk-0.raw,size=1M' >"$scratch/100.conf"
refused 1 'it is compressed' import "$scratch/100.conf"
cat >"$scratch/guest.xml" <<XML
<domain type='qemu'><name>guest</name><memory unit='MiB'>64</memory><os><type>hvm</type></os><devices>
<disk type='file'><source file='$scratch/vm-100-disk-0.raw'/><target dev='vda'/></disk></devices></domain>
XML
refused 1 'it is compressed' ctl vm import "$scratch/guest.xml" --copy-disks shared --yes --stopped
cat >"$scratch/declared.ovf" <<XML
<Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1">
<References><File ovf:id="f" ovf:href="a.raw.gz" ovf:compression="gzip"/></References>
<DiskSection><Disk ovf:diskId="d" ovf:fileRef="f"/></DiskSection>
<VirtualSystem ovf:id="declared"><VirtualHardwareSection>
<Item><ResourceType>17</ResourceType><HostResource>ovf:/disk/d</HostResource></Item>
</VirtualHardwareSection></VirtualSystem></Envelope>
XML
refused 1 'is compressed.*list the disks' import "$scratch/declared.ovf"
done_ import "$scratch/declared.ovf" "$scratch/a.raw.gz"
same "$shared/declared/sda.raw"
