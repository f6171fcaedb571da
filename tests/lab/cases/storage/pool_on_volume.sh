# shellcheck shell=bash disable=SC2154
# a disk that a pool of libvirt has on a volume is that file: protected, and movable to nodes without the pool
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=pooled
guests+=("$name")
lab guest $name | sed "s|<disk type='file'|<disk type='volume'|; s| cache='[a-z]*'||
	s|<source file='[^']*'/>|<source pool='on-volume' volume='$name.raw'/>|" >"$scratch/$name.xml"
lab exec n1 virsh pool-create-as on-volume dir --target /clusterstorage/disks

note "a VM that names no format keeps the pool's name; the other does not get its disk by another name"
sed "s|$name</name>|first</name>|; /<uuid>/d; s| type='raw'||" "$scratch/$name.xml" >"$scratch/first.xml"
done_ ctl vm add - --stopped <"$scratch/first.xml"
refused 1 'belongs to VM first' ctl vm add "$scratch/$name.xml" --stopped
done_ ctl vm remove first

done_ ctl vm add - --stopped <"$scratch/$name.xml"
lab exec n1 virsh pool-destroy on-volume

has "its disk" "<source file=./clusterstorage/disks/$name.raw./>" "$(ctl vm dumpxml $name)"
has "its policy" "cache=.none.*error_policy=.stop" "$(ctl vm dumpxml $name)"
start_on $name n1
is_protected() { [[ $(vm_of $name 'd["protected"]["ok"]') == true ]]; }
until_true "it is protected" is_protected
done_ ctl vm migrate $name n2 --live
ticks_on $name
