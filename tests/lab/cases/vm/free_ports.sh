# shellcheck shell=bash disable=SC2154
# a q35 machine hot-plugs disks and cards until the plan finds no port; only a boot gives it more
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 2
# limit: 600
. "$lab_home/lib/spec.sh"
add_bridges
name=ports
guests+=("$name")
has_free() { [[ $(vm_of $name '(d["needs"] or {}).get("ports", {}).get("free")') == "$1" ]]; }
running() { lab exec "$(vm_of $name 'd["owner_name"]')" virsh dumpxml $name; }
ports() { running | grep -c "model='pcie-root-port'"; }

done_ ctl vm add - <<-END
	<domain type='qemu'><name>$name</name><memory unit='MiB'>16</memory>
	<os><type arch='x86_64' machine='q35'>hvm</type></os><devices>
	<controller type='pci' model='pcie-root'/><controller type='pci' model='pcie-root-port'/>
	<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
END
until_true "the boot has left six ports free" has_free 6

note "each kind of device takes a port, and all SCSI disks share one"
done_ ctl vm disk add $name shared:1M
done_ ctl vm disk add $name shared:1M --bus scsi
done_ ctl vm disk add $name shared:1M --target sdk
for model in e1000 rtl8139 vmxnet3; do
	done_ ctl vm nic add $name br7 --model $model
done
equal "its SCSI controllers" "1 1" "$(running | grep -c "controller type='scsi'") $(running | grep -c virtio-scsi)"
refused 1 'sata cannot be added.*--next-start' ctl vm disk add $name shared:1M --bus sata --plan
until_true "one port is left" has_free 1
more='"disks": [{}, {}, {}, {"volume": "shared", "size_mib": 1}, {"volume": "shared", "size_mib": 1}]'
equal "the plan for two disks" "disks.vdb:now disks.vdc:next-start" "$(changes "$more" --plan)"
done_ ctl vm nic add $name br7 --model virtio
until_true "no port is left" has_free 0

note "the plan knows that"
refused 1 'no free PCIe port.*--next-start' ctl vm disk add $name shared:1M --plan
refused 1 'no free PCIe port' ctl vm disk add $name shared:1M
refused 1 'no free PCIe port' ctl vm nic add $name br7 --model e1000 --plan
equal "its images" 3 "$(files | wc -w)"
done_ ctl vm disk add $name shared:1M --bus scsi --plan

note "a guest with memory keeps its hardware"
done_ ctl vm migrate $name
done_ ctl vm migrate $name --quick
done_ ctl vm snapshot add $name full --memory
done_ ctl vm snapshot revert $name full --stop --yes
equal "its ports" 6 "$(ports)"
done_ ctl vm snapshot remove $name full --yes

note "a restart brings the devices that wait, and new ports"
done_ ctl vm set $name stop_timeout=1s
done_ apply "$more" --restart
until_true "six ports are free again" has_free 6
equal "its ports" 14 "$(ports)"
equal "its disks" 5 "$(vm_of $name 'len(d["essence"]["disks"])')"
equal "its images" 5 "$(files | wc -w)"
done_ ctl vm disk add $name shared:1M
done_ ctl vm stop $name --force
done_ ctl vm remove $name --with-disks --yes
