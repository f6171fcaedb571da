# shellcheck shell=bash disable=SC2154
# volume add --existing lists the VMs on a copy of a volume, and its commands add them apart from their originals
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# The guests have no system, so that they cost no time.
copy=$lab_dir/copy
guests+=(orig orig-2 foreign)
top_of() { find "$1" -name 'vda.*.qcow2'; }

done_ ctl vm add orig --memory 32M --cpus 1 --disk shared:1M,format=raw --firmware bios
done_ ctl vm snapshot add orig before
mkdir -p "$copy/efi"
cp -a "$lab_dir/shared/orig" "$copy"
truncate -s 1M "$copy/efi/vda.raw" "$copy/efi/nvram.raw"

add=(ctl volume add monday "dir:$copy" --declared-shared --existing)
refused 2 'use only one of them' "${add[@]}" --format
done_ "${add[@]}" --plan
refused 3 'no volume' ctl volume vms monday
listed=$("${add[@]}")
has "the list" "vm add efi --stopped --nvram $copy/efi/nvram.raw --disk $copy/efi/vda.raw" "$listed"
equal "the list of a repeated command" "$listed" "$("${add[@]}")"
rm -r "$copy/efi"

note "the copy's snapshot is built on the original's disk until the listed commands have run"
refused 1 'is based on /clusterstorage/orig/vda.raw' ctl vm add other --disk "$(top_of "$copy")"
ctl volume vms monday | sed 's/--stopped/--memory 32M --cpus 1/' >"$copy/add.sh"
done_ lab exec "$via" sh -e "$copy/add.sh"
equal "the copy" running "$(vm_of orig-2 'd["state"]')"
has "its disk" "backing file: $copy/orig/vda.raw" "$(qemu-img info -U "$(top_of "$copy")")"
equal "what is left to add" "" "$(ctl volume vms monday)"

done_ ctl vm stop orig-2 --force
done_ ctl vm remove orig-2

note "a guest that was imported with SATA may lack virtio drivers, and comes back with SATA"
rm -r "$copy/orig"
truncate -s 1M "$copy"/.{one,two}.raw
done_ ctl vm import "$copy"/.{one,two}.raw --name foreign --memory 32M --vcpus 1 --bus sata --volume monday --stopped
disks() { ctl vm dumpxml foreign | grep -oE '<source file=[^>]*|<target dev=[^>]*'; }
imported=$(disks)
done_ ctl vm remove foreign
ctl volume vms monday | sed 's/--stopped/--memory 32M --cpus 1/' >"$copy/add.sh"
done_ lab exec "$via" sh -e "$copy/add.sh"
equal "its disks" "$imported" "$(disks)"
done_ ctl vm stop foreign --force
done_ ctl vm remove foreign
done_ ctl volume remove monday
rm -r "$copy"
