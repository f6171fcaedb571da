# shellcheck shell=bash disable=SC2154
# an imported VM boots from its system disk, wherever its description lists that
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# limit: 300
truncate -s 4M "$scratch/os.raw"
printf '\xeb\x63\x90\0GRUB' | dd of="$scratch/os.raw" conv=notrunc status=none
printf '\x55\xaa' | dd of="$scratch/os.raw" bs=1 seek=510 conv=notrunc status=none
qemu-img convert -f raw -O vmdk "$scratch/os.raw" "$scratch/os.vmdk"
qemu-img create -q -f vmdk "$scratch/data.vmdk" 2M
qemu-img create -q -f vmdk "$scratch/logs.vmdk" 2M
boot_order() { # NAME LINE...
	printf '%s\n' 'memsize = "64"' "displayName = \"$1\"" "${@:2}" >"$scratch/$1.vmx"
	ctl vm import "$scratch/$1.vmx" --volume shared --bus sata --stopped >/dev/null 2>&1
	ctl vm spec "$1" | field '" ".join(d["spec"]["boot"])'
}
disks=('scsi0:0.fileName = "data.vmdk"' 'nvme0:0.fileName = "os.vmdk"' 'ide0:0.fileName = "logs.vmdk"')
equal "the order with a boot loader" "sdb sda sdc" "$(boot_order found "${disks[@]}")"
equal "the order without one" "sda sdb" "$(boot_order unknown "${disks[0]}" "${disks[2]}")"
equal "the order that the file names" sda "$(boot_order named "${disks[@]}" 'bios.hddOrder = "scsi0:0"')"

note "the order survives virt-v2v, for which a script stands in"
mkdir "$scratch/bin"
cat >"$scratch/bin/virt-v2v" <<'SCRIPT'
#!/bin/bash
directory=$7 format=$9 name=${11} disks=
for letter in a b c; do
	qemu-img create -q -f "$format" "$directory/$name-sd$letter" 4M
	disks+="<disk type='file' device='disk'><driver name='qemu' type='$format'/>
		<source file='$directory/$name-sd$letter'/><target dev='vd$letter' bus='virtio'/></disk>"
done
echo "<domain type='kvm'><name>$name</name><memory unit='MiB'>64</memory><vcpu>1</vcpu>
	<os><type arch='x86_64' machine='q35'>hvm</type></os><devices>$disks</devices></domain>" >"$directory/$name.xml"
SCRIPT
chmod +x "$scratch/bin/virt-v2v"
ln -s /bin/false "$scratch/bin/nbdkit"
ln -s /bin/false "$scratch/bin/nbdcopy"
done_ lab exec n1 env PATH="$scratch/bin:$PATH" "$LAB_BUILD/clusterctl/clusterctl" vm import "$scratch/found.vmx" \
	--name converted --volume shared --stopped
equal "the order after virt-v2v" "vdb vda vdc" "$(ctl vm spec converted | field '" ".join(d["spec"]["boot"])')"
