# shellcheck shell=bash disable=SC2154
# a spec creates, fills, grows and deletes logical volumes, and the volume's content names their owners
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --luns 2 --lun-size 1024
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/spec.sh"
name=typed-on-lvm
content() { ctl volume content data1 --json | field '" ".join(f["name"] + ":" + ",".join(f["used_by"]) for f in d["files"])'; }

prepare_nodes n1 n2
add_volume data1 --driver lvm
mkdir -p "$lab_dir/shared/images"
echo mark >"$lab_dir/shared/images/mark.raw"
truncate -s 1M "$lab_dir/shared/images/mark.raw"

note "a new VM from an image, whose seed goes to a volume with files"
guests+=("$name")
done_ apply '"power": "stopped", "memory_mib": 64, "vcpus": 1, "firmware": "bios", "cloud_init": {"user": "admin"},
	"disks": [{"volume": "data1", "size_mib": 16, "image": "shared:images/mark.raw"}]'
equal "its data" mark "$(block_of $name data1 n2 0)"
equal "its files" cloud-init.iso "$(files)"
reads_back

note "plans know the free space"
refused 1 data1 apply '"disks": [{}, {"volume": "data1", "size_mib": 600}, {"volume": "data1", "size_mib": 600}]' --plan
refused 1 data1 ctl vm disk add $name data1:2G --plan
done_ ctl vm disk add $name data1:16M --plan
equal "the content" "vda.raw:$name" "$(content)"

note "a clone is made of files"
done_ ctl vm apply its-clone - --clone-of $name <<<'{"spec": {"power": "stopped"}}'
equal "its volume" shared "$(name=its-clone spec 'd["spec"]["disks"][0]["volume"]')"
done_ ctl vm remove its-clone --with-disks --yes

note "the running VM gets a disk, and another one grows"
done_ ctl vm start $name
done_ apply '"disks": [{"size_mib": 32}, {"target": "vdd", "volume": "data1", "size_mib": 16}]'
equal "the sizes" "32 16" "$(spec '" ".join(str(k["size_mib"]) for k in d["spec"]["disks"])')"
refused 1 'still used' ctl image remove data1:$name/vdd.raw --yes

note "a detached disk is an orphan"
done_ ctl vm stop $name --force
done_ apply '"disks": [{"target": "vda"}]'
equal "the content" "vda.raw:$name vdd.raw:" "$(content)"
done_ ctl image remove data1:$name/vdd.raw --yes
equal "the content" "vda.raw:$name" "$(content)"
remove_volume data1 $name
