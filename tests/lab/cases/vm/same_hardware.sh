# shellcheck shell=bash disable=SC2154
# the commands and a spec give an imported Windows VM the same card, for which it has a driver
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# limit: 300
. "$lab_home/lib/spec.sh"
truncate -s 2M "$scratch/windows.raw"
lab exec n1 ip link add br7 type bridge
lab exec n1 ip link set br7 up
hardware() {
	ctl vm spec "$name" | field '" ".join([x["target"] for x in d["spec"]["disks"]] + [x["model"] for x in d["spec"]["nics"]])'
}
for name in by-command by-spec; do
	done_ ctl vm import "$scratch/windows.raw" --name $name --os windows --bus sata --format raw --memory 64M --stopped
done
until_true "the cluster knows the bridge" apply '"nics": [{"bridge": "br7"}]'
done_ apply '"disks": [{}, {"volume": "shared", "size_mib": 1}]'
equal "the hardware from a spec" "sda sdb e1000e" "$(hardware)"
name=by-command
done_ ctl vm nic add $name br7
equal "the hardware from the command" "sda e1000e" "$(hardware)"

note "a disk without a target is virtio, which makes Windows load that driver"
done_ ctl vm disk add $name shared:1M
done_ ctl vm nic add $name br7
equal "the hardware" "sda vda e1000e e1000e" "$(hardware)"
