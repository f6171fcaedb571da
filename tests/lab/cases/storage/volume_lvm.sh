# shellcheck shell=bash disable=SC2154
# a LUN with a logical volume for each disk: a guest on it moves, outlives its node, and gets a second one
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --lun-size 1024
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
name=on-lvm
disks() { ctl volume show data1 --json | field '" ".join(k["name"] + "=" + k["state"] for k in d["disks"])'; }
has_disks() { disks | tee /dev/stderr | grep -x "$1" >/dev/null; }
active() { lab exec "$1" sh -c 'ls /dev/mapper | grep -c disk || true'; } # NODE

prepare_nodes n1 n2
# An iscsiadm that was killed leaves its lock.
done_ lab exec n2 sh -c 'cd /run/lock/iscsi && touch lock && ln lock lock.write'
add_volume data1 --driver lvm
refused 1 'cannot hold files' ctl vm add thin --disk data1:16M,format=qcow2
refused 1 'has .* free, but 2 GiB is needed' ctl vm add large --disk data1:2G
add_on_volume $name data1 n2
one_boot=$(boot $name)
equal "its disks" "$name/vda.raw=there" "$(disks)"

note "it moves, and nobody has to say that it may"
writes_on $name data1 n2
done_ ctl vm migrate $name n1 --live
equal "owner" n1 "$(owner $name)"
writes_on $name data1 n1
never_unsafe
equal "its boot" "$one_boot" "$(boot $name)"

note "a disk that the cluster does not know is in use: it stays, is told, and holds nothing up"
# The device only has to be opened.
stray=clusterd_$(ctl volume show data1 --json | field 'd["id"]')-disk99
done_ lab exec n1 dmsetup create "$stray" --table "0 16384 error"
done_ lab exec n1 sh -c "setsid sleep 3600 </dev/mapper/$stray >/dev/null 2>&1 &"
until_true "it is told" volume_reports data1 n1 lvm.stray,lvm.stray-nameless number=99
has "what volume show says" "on this node is using disk99, which is not in the cluster's records" "$(ctl volume show data1)"

note "it gets a second disk while it runs, which holds nothing of others"
done_ ctl vm disk add $name data1:8M
until_true "both are there" has_disks "$name/vda.raw=there $name/vdb.raw=there"
# shellcheck disable=SC2016	# the guest's shell reads it
ask_guest $name '^sum-.*' 'echo sum-$(tr -d "\000" </dev/vdb | wc -c)'
equal "bytes that are not 0 on a new disk" sum-0 "$answer"

equal "disks that n1 has, with the unknown one" 3 "$(active n1)"

note "its node loses its power: it starts on the other one, and finds what it had written"
may_fence n1
via=n2
ask_guest $name '^written' 'echo mark | dd of=/dev/vda bs=4096 seek=256 conv=sync,fsync && echo writ""ten'
before=$(ticks $name)
lab kill n1
until_true "$name ticks on n2" ticked_on $name n2 "$before"
equal "what it wrote last" mark "$(block_of $name data1 n2 256)"
writes_on $name data1 n2
lab start n1
until_true "both are up" all_up
until_true "n1 reaches the volume again" access_is data1 n1 direct
equal "disks that n1 has" 2 "$(active n1)"

note "it goes, and so do its disks, on all nodes"
done_ ctl vm stop $name --force
done_ ctl vm remove $name --with-disks
until_true "no disk is left" has_disks ''
for node in n1 n2; do
	equal "disks that $node has" 0 "$(active $node)"
done
done_ ctl volume offline data1 --timeout 900s
done_ ctl volume remove data1 --yes
