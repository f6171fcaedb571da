# shellcheck shell=bash disable=SC2154
# guests come from plain libvirt, from another host, and from disk images
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 480
shared=$lab_dir/shared
images=/var/lib/libvirt/images
name=import
guests+=("$name" "$name-xml")
own_definitions() { lab exec "$1" virsh list --all --persistent --name | grep . || true; }
nothing_incoming() { [[ -z $(ls "$shared/.clusterd/import") ]]; }
copying() { lab exec n1 pgrep -f '^/usr/bin/qemu-img convert'; }
copies_no_more() { ! copying; }

note "a guest that runs under plain libvirt on n2, and would be started at boot there"
lab guest $name >"$scratch/$name.xml"
done_ lab exec n2 virsh define /dev/stdin <"$scratch/$name.xml"
done_ lab exec n2 virsh autostart $name
done_ lab exec n2 virsh start $name
until_true "it ticks" ticked $name 0 3
one_boot=$(boot $name)
pid=$(qemu_pids n2 $name)
has "what n2 has by itself" "$name +running .* yes" "$(ctl vm import --from n2)"
refused 2 'leaves it running: omit --stopped' ctl vm import --from n2 $name --stopped
refused 3 "no domain 'other'" ctl vm import --from n2 other
equal "what is started at boot after a refusal" "$name" "$(lab exec n2 virsh list --autostart --name | grep .)"
done_ ctl vm import --from n2 $name
runs_on $name n2
equal "its process" "$pid" "$(qemu_pids n2 $name)"
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
equal "definitions that libvirt on n2 has of its own" "" "$(own_definitions n2)"
equal "what n2 has by itself" "" "$(ctl vm import --from n2)"
done_ ctl vm import --from n2 $name
# libvirt keeps the definition that it has forgotten as the inactive one, until the guest stops.
done_ ctl vm disk add $name shared:1M
has "the added disk on record" "/$name/vdb.raw" "$(ctl vm dumpxml $name)"
done_ ctl vm migrate $name n1
ticks_on $name
equal "its boot after a migration" "$one_boot" "$(boot $name)"

note "a guest that runs by a name with a blank"
lab guest blank | sed 's|<name>blank<|<name>Home Assistant<|' | lab exec n2 virsh create --paused /dev/stdin >/dev/null
refused 1 "virsh domrename 'Home Assistant' Home-Assistant" ctl vm import --from n2 'Home Assistant'
done_ lab exec n2 virsh destroy 'Home Assistant'

note "a definition of another host, whose disk is a VMDK there: it boots from a copy"
lab guest $name-xml | sed "s|/clusterstorage/disks/$name-xml.raw|$images/x.vmdk|; s|type='raw'|type='vmdk'|" \
	>"$scratch/other.xml"
done_ lab exec n1 mkdir -p $images
done_ lab exec n1 qemu-img create -q -f vmdk $images/x.vmdk 16M
refused 1 "not on a cluster volume: vda \($images/x.vmdk\)" ctl vm import - <"$scratch/other.xml"
done_ ctl settings set vm.disk_format qcow2
done_ ctl vm import - --copy-disks shared <"$scratch/other.xml"
done_ ctl settings set vm.disk_format default
until_true "it ticks" ticked $name-xml 0 3
done_ test -s "$shared/$name-xml/vda.qcow2"

note "disk images, made of the disk of a guest, become the disks of one VM"
done_ ctl vm stop $name --force
for format in qcow2 vmdk vhdx; do
	done_ lab exec n1 qemu-img convert -f raw -O $format /clusterstorage/disks/$name.raw $images/disk.$format
done
done_ ctl vm import $images/disk.{qcow2,vmdk,vhdx} --name $name-disks --memory 96M --vcpus 1 --bus sata
runs $name-disks
done_ ctl vm stop $name-disks --force
done_ lab exec n1 qemu-img compare -F raw $images/disk.qcow2 /clusterstorage/$name-disks/sda.raw
done_ lab exec n1 qemu-img compare -F raw $images/disk.vmdk /clusterstorage/$name-disks/sdb.raw
done_ lab exec n1 qemu-img compare -F raw $images/disk.vhdx /clusterstorage/$name-disks/sdc.raw

note "killed while it copies, and interrupted"
# The real one, but slow enough to be met.
# shellcheck disable=SC2016
lab exec n1 bash -c 'mkdir -p /etc/lab/slow && cat >/etc/lab/slow/qemu-img && chmod 755 /etc/lab/slow/qemu-img' <<-'END'
	#!/bin/bash
	[[ $1 != convert ]] || set -- convert -r 64K "${@:2}"
	exec /usr/bin/qemu-img "$@"
END
done_ lab exec n1 dd if=/dev/urandom of=$images/full.raw bs=1M count=16
import_slowly() {
	lab exec n1 env PATH="/etc/lab/slow:$PATH" "$LAB_BUILD/clusterctl/clusterctl" \
		vm import $images/full.raw --name $name-full --bus sata --stopped
}
for signal in KILL TERM; do
	import_slowly >"$scratch/$signal" 2>&1 &
	until_true "it copies" copying
	done_ lab exec n1 pkill -$signal -x clusterctl
	wait $! && fail "an import that got SIG$signal ended well"
	until_true "nobody copies any more" copies_no_more
	done_ test ! -e "$shared/$name-full"
	refused 3 'no VM' ctl vm show $name-full
	[[ $signal == KILL ]] && differ "what is left" "" "$(ls "$shared/.clusterd/import")"
	[[ $signal == KILL ]] || done_ nothing_incoming
done
done_ ctl vm import $images/full.raw --name $name-full --bus sata --stopped
done_ lab exec n1 qemu-img compare $images/full.raw /clusterstorage/$name-full/sda.raw
done_ nothing_incoming

remove_vms
rm -r "${shared:?}/$name" "$shared/$name"-*
