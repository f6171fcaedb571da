# shellcheck shell=bash disable=SC2154
# a file system that the administrator mounts on one node after the other, and a guest on it
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
may_fence n1
name=on-mount
image=/clusterstorage/moved.img
mount_on() { done_ lab exec "$1" sh -c "mkdir -p /var/moved && mount -o loop $image /var/moved"; }

done_ lab exec n1 truncate -s 64M $image
done_ lab exec n1 mkfs.ext4 -q $image
mount_on n1
done_ lab exec n1 mkdir /var/moved/vms
done_ lab exec n1 truncate -s 16M /var/moved/vms/$name.raw
guests+=("$name")
lab guest $name | sed "s|<source file='[^']*'/>|<source file='/var/moved/vms/$name.raw'/>|" >"$scratch/$name.xml"
done_ ctl vm add - --no-wait --stopped <"$scratch/$name.xml"
start_on $name n1

note "no other node is given it"
refused 1 "is local to this node|with the VM's data|data from the VM's last run" ctl vm migrate $name n2 --live

note "with the administrator's word, it starts where that is mounted"
done_ ctl volume add moved dir:/var/moved/vms --declared-shared --no-wait
lacked_by() { # NODES
	ctl volume list --json | field '[" ".join(v["missing_on"]) for v in d if v["name"] == "moved"][0]' |
		tee /dev/stderr | grep -x "$1" >/dev/null
}
until_true "n1 alone has it" lacked_by "n2 n3"
has "what volume list says" 'moved .* n2, n3' "$(ctl volume list)"
via=n2
lab kill n1
until_true "it is said what it waits for" detail_is $name place.none nodes:place.no-volume,volume=moved
before=$(ticks $name)
mount_on n2
until_true "$name ticks on n2" ticked_on $name n2 "$before"
lab start n1
until_true "all are up" node_is n1 up
done_ ctl vm stop $name --force
done_ ctl vm remove $name
done_ ctl volume remove moved --yes
done_ lab exec n2 umount /var/moved
done_ lab exec n2 rm $image
