# shellcheck shell=bash disable=SC2154
# all stores are lost while a guest runs: a backup, the volume of before, and a disk that the backup does not know
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --lun-size 1024
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
name=restored
backup=/run/old.backup
daemon() { lab exec "$1" "$LAB_BUILD/clusterd/clusterd" "${@:2}"; } # NODE OPTION...
lose_store() { done_ lab exec "$1" sh -c 'mkdir /run/lost && mv /var/lib/clusterd/cluster.db* /run/lost/'; } # NODE
# The case types the command that volume show suggests for an unknown disk.
how_to_adopt() { ctl volume show data1 | grep -o 'adopt=[^ ,;]*'; }
has_disks() {
	[[ $(ctl volume show data1 --json | field '" ".join(k["name"] + "=" + k["state"] for k in d["disks"])' |
		tee /dev/stderr) == "$1" ]]
}

prepare_nodes n1 n2
add_volume data1 --driver lvm
add_on_volume $name data1 n1
one_boot=$(boot $name)

# Such a node's disk is a directory of another machine. It does not support unnamed files, which a backup needs.
done_ lab service n1 stop clusterd
done_ lab exec n1 sh -c 'mkdir /run/store && mount -t tmpfs -o mode=700 store /run/store &&
	cp -a /var/lib/clusterd/. /run/store && mount --bind /run/store /var/lib/clusterd'
lab service n1 start clusterd
until_true "both are up" all_up

note "a disk is added after the backup, and written to"
done_ ctl backup $backup
done_ ctl vm disk add $name data1:8M
until_true "it has two" has_disks "$name/vda.raw=there $name/vdb.raw=there"
ask_guest $name '^written' 'echo mark | dd of=/dev/vdb bs=4096 conv=sync,fsync && echo writ""ten'

note "no node has its store any more, and the guest runs on"
cluster=$(ctl status --json | field 'd["cluster"]["name"]')
for node in n1 n2; do
	lab service $node stop clusterd
	lose_store $node
done
done_ daemon n1 --restore $backup --yes "$cluster"
lab service n1 start clusterd
until_true "n1 goes on" open_on n1
lab service n2 start clusterd
until_true "both are up" all_up
ticks_on $name

note "the volume is of the cluster before, until somebody vouches for that"
until_true "volume show says so" volume_reports data1 any any text:lun.of-previous,volume=data1
done_ ctl volume online data1 --take-over --timeout 900s
until_true "n1 has it" access_is data1 n1 direct

note "its second disk is told as unknown, with what makes it known; then it is found as it runs"
until_true "that is told" volume_reports data1 n1 lvm.stray
done_ ctl volume set data1 "$(how_to_adopt)"
until_true "both disks are known" has_disks "$name/vda.raw=there $name/vdb.raw=there"
until_true "$name is taken over" runs_on $name n1
writes_on $name data1 n1
equal "its boot" "$one_boot" "$(boot $name)"
no_disk_errors $name
equal "what its second disk has" mark \
	"$(lab exec n1 dd if=/clusterstorage/data1/$name/vdb.raw bs=4096 count=1 iflag=direct status=none | tr -d '\0')"

note "a disk that was taken from its VM goes when that is said"
until_true "n2 has the volume, too" access_is data1 n2 direct
done_ ctl vm disk remove $name vdb
done_ ctl volume set data1 drop=$name/vdb.raw
until_true "one disk is left" has_disks "$name/vda.raw=there"
remove_volume data1 $name
