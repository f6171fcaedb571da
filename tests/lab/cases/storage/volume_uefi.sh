# shellcheck shell=bash disable=SC2154
# what UEFI remembers lies on a SAN's volume, and is there after each way to another node
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --lun-size 1024
# set: storage
# limit: 3000
. "$lab_home/lib/volumes.sh"
name=with-uefi

prepare_nodes n1 n2
add_volume data1
done_ ctl vm add $name --memory 128M --cpus 1 --disk data1:8M --firmware uefi --stopped
# The nodes' own KVM is emulated, which this firmware does not bear.
ctl vm dumpxml $name | sed 's/type="kvm"/type="qemu"/; /pvspinlock/d; s/<cpu .*<\/cpu>//' >"$scratch/$name.xml"
done_ ctl vm remove $name
done_ ctl vm add - --set prefer=n1 --set max_blackout=60s --timeout 600s <"$scratch/$name.xml"
has "where its variables lie" "/clusterstorage/data1/$name/nvram.raw" "$(ctl vm dumpxml $name)"

until_true "its shell is there" has_shell $name
until_true "it has a variable" sets_variable $name
done_ ctl vm migrate $name n2 --live
until_true "it remembers after a live migration" has_variable $name
done_ ctl vm migrate $name n1 --quick
until_true "it remembers after a quick one" has_variable $name

note "its node loses its power"
may_fence n1
via=n2
lab kill n1
until_true "it runs on n2" runs_on $name n2
until_true "its shell is there" has_shell $name
until_true "it remembers after its node has died" has_variable $name
lab start n1
until_true "both are up" all_up
until_true "n1 reaches the volume again" access_is data1 n1 direct
remove_volume data1 $name
