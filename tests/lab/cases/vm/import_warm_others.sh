# shellcheck shell=bash disable=SC2154,SC2034
# warm imports over ssh from stand-ins for the commands of Proxmox VE and ESXi, and of a guest with UEFI
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
# setup: extra
# limit: 900
from=n1
# shellcheck source=/dev/null
. "$lab_home/lib/old_home.sh"
has_bridge() { node_of "$1" '"br0" in d["facts"]["bridges"]' | grep -x true; }
program() { { echo '#!/bin/bash'; cat; } >"$scratch/bin/$1" && chmod 755 "$scratch/bin/$1"; }

[[ -e /usr/share/OVMF/OVMF_CODE_4M.fd ]] || skip "needs apt install ovmf"
start_sshd
images=$scratch/store
mkdir -p "$images/web 1"
for node in $(nodes); do
	done_ lab exec "$node" ip link add br0 type bridge
	lab service "$node" restart clusterd
done
until_true "all are up" all_up
until_true "n1 has a bridge" has_bridge n1

note "Proxmox VE"
name=100 source=proxmox://root@old:2222
cat >"$images/100.conf" <<END
name: pve
memory: 64
boot: order=scsi0
net0: virtio=BC:24:11:00:00:01,bridge=vmbr0
scsi0: local:100/vm-100-disk-0.qcow2,size=16M
scsi1: lvm:vm-100-disk-1,size=1M
scsihw: virtio-scsi-single
END
program qm <<END
cd $images
case "\$*" in
"config 100") cat 100.conf ;;
"status 100") echo "status: \$(cat state)" ;;
"set 100 --lock migrate") echo 'lock: migrate' >>100.conf ;;
"unlock 100") sed -i /^lock:/d 100.conf ;;
*) exit 2 ;;
esac
END
program pvesm <<<"echo $images/\${2##*[:/]}"
echo running >"$images/state"
done_ qemu-img create -q -f qcow2 "$images/vm-100-disk-0.qcow2" 16M
done_ qemu-io -c 'write -P 1 0 4M' "$images/vm-100-disk-0.qcow2"
# A guest may write the header of an image into its raw disk.
done_ qemu-img create -q -f qcow2 "$images/vm-100-disk-1" 1G
done_ truncate -s 1M "$images/vm-100-disk-1"
pass
refused 1 'is still running on old' warm --finish
done_ qemu-io -c 'write -P 2 1M 4k' "$images/vm-100-disk-0.qcow2"
echo stopped >"$images/state"
done_ ctl settings set vm.disk_format qcow2
pass --finish --stopped
has "the advice" 'started as a raw image.*vm disk track' "$(cat "$scratch/said")"
equal "what the last pass copied" "262144 0" "$(of_pass 0 copied_bytes) $(of_pass 1 copied_bytes)"
same_disk qcow2 vm-100-disk-0.qcow2 pve/scsi0.raw
same_disk raw vm-100-disk-1 pve/scsi1.raw
done_ grep -x 'lock: migrate' "$images/100.conf"
done_ ctl vm start pve
has "its card" "bc:24:11:00:00:01.*slot='0x12'" "$(lab exec "$(owner pve)" virsh dumpxml pve | tr -d '\n')"

note "ESXi"
name="$images/web 1/web 1.vmx" source=esxi://root@old:2222
describe_disk() { # FILE
	printf '%s\n' 'config.version = "8"' 'displayName = "web 1"' 'memsize = "64"' 'scsi0:0.present = "TRUE"' \
		"scsi0:0.fileName = \"$1\"" 'ethernet0.present = "TRUE"' 'ethernet0.networkName = "VM Network"' \
		'ethernet0.generatedAddress = "00:0c:29:00:00:01"' >"$name"
}
program vim-cmd <<END
cd $images
case "\$*" in
vmsvc/getallvms) [[ -e gone ]] || echo '7      web 1   [../..$images] web 1/web 1.vmx   debian11_64Guest   vmx-19' ;;
"vmsvc/power.getstate 7") printf 'Retrieved runtime info\nPowered %s\n' "\$(cat state)" ;;
"vmsvc/unregister 7") touch gone ;;
*) exit 2 ;;
esac
END
echo on >"$images/state"
done_ qemu-img create -q -f vmdk -o subformat=monolithicFlat "$images/web 1/web 1.vmdk" 8M
done_ qemu-io -c 'write -P 1 0 3M' "$images/web 1/web 1.vmdk"
printf '%s\n' 'parentFileNameHint="web 1.vmdk"' 'RW 16384 SESPARSE "web 1-000001-sesparse.vmdk"' >"$images/web 1/web 1-000001.vmdk"
printf '%s\n' "RW $((60 << 31)) VMFS \"web 1-flat.vmdk\"" >"$images/web 1/huge.vmdk"
describe_disk huge.vmdk
refused 1 'free up space' warm
describe_disk 'web 1-000001.vmdk'
pass
echo off >"$images/state"
refused 1 'it has snapshots' warm --finish
done_ test ! -e "$images/gone"
done_ qemu-io -c 'write -P 2 5M 4k' "$images/web 1/web 1.vmdk"
describe_disk 'web 1.vmdk'
pass --finish
equal "what the last pass copied" 262144 "$(of_pass 0 copied_bytes)"
done_ test -e "$images/gone"
runs web-1
done_ ctl vm stop web-1 --force
same_disk vmdk 'web 1/web 1.vmdk' web-1/scsi0-0.qcow2
equal "its format" qcow2 "$(vm_of web-1 'd["essence"]["disks"][0]["format"]')"
has "its card" 00:0c:29:00:00:01 "$(ctl vm dumpxml web-1)"

note "libvirt: variables of UEFI, a disk in a storage pool, one with an awkward name, and a crash"
name=uefi source=qemu+ssh://root@old:2222/system
odd="web 1/it's <a>,b & \$(c).qcow2"
done_ qemu-img create -q -f qcow2 "$images/$odd" 4M
done_ old virsh pool-create-as store dir --target "$images"
done_ old virsh define /dev/stdin <<END
<domain type='qemu'><name>uefi</name><memory unit='MiB'>64</memory><features><acpi/></features>
<os><type machine='q35'>hvm</type><loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader>
<nvram template='/usr/share/OVMF/OVMF_VARS_4M.fd'/></os>
<devices><disk type='volume'><driver type='qcow2'/><source pool='store' volume='vm-100-disk-0.qcow2'/><target dev='vda'/></disk>
<disk type='file'><driver type='qcow2'/><source file="$images/web 1/it's &lt;a>,b &amp; \$(c).qcow2"/><target dev='vdb'/></disk>
</devices></domain>
END
done_ old_virsh start --paused
pass
done_ old kill -KILL "$(qemu_pids n2 $name)"
until_true "it is off" is_shut_off
done_ old_virsh start --paused
pass
equal "how its disk went after a crash" compared "$(of_pass 0 method)"
old_write 1 'write -P 3 1M 4k'
pass
equal "its checkpoints" 2 "$(old_virsh checkpoint-list --name | grep -c .)"
old_write 1 'write -P 4 2M 4k'
stop_old_guest
pass --finish --stopped
equal "how its disks went" "tracked tracked" "$(of_pass 0 method) $(of_pass 1 method)"
same_disk qcow2 "$odd" uefi/vdb.qcow2
same_disk qcow2 vm-100-disk-0.qcow2 uefi/vda.qcow2
done_ old cmp /var/lib/libvirt/qemu/nvram/uefi_VARS.fd /clusterstorage/uefi/nvram.raw
done_ ctl vm start uefi
