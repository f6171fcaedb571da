# shellcheck shell=bash disable=SC2154
# a SAN's volume while its array is away again and again, and when one node alone has lost its paths
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --lun-size 1024
# set: storage
# limit: 2400
. "$lab_home/lib/volumes.sh"
name=on-san-too
# The default settings make all I/O wait through outages of this length.
outages=(5 30)
[[ ${LAB_LONG:-no} != yes ]] || outages+=(60)

prepare_nodes n1 n2
add_volume data1
add_on_volume $name data1 n1
one_boot=$(boot $name)

note "its memory is saved to the volume, and read from there"
done_ ctl vm migrate $name n2 --quick
equal "owner" n2 "$(owner $name)"
writes_on $name data1 n1
no_image() { [[ -z $(lab exec n1 find /clusterstorage/*/.clusterd/state -type f -print | tee /dev/stderr) ]]; }
until_true "the image is gone" no_image

for seconds in "${outages[@]}"; do
	note "the array is away for $seconds s"
	outlives $name data1 "$seconds"
done
no_disk_errors $name
equal "its boot" "$one_boot" "$(boot $name)"

note "n2 loses its paths, and nothing else: it is cut off, and the guest goes on where there are some"
may_fence n2
has_lost_access() { [[ $(member_of data1 n2 'm["access"] in ("paused", "no-access", "fenced") and m["reason"] != ""') == true ]]; }
before=$(ticks $name)
lab cut-storage n2
until_true "volume show says so" has_lost_access
until_true "it is cut off" happened volume.cut-off volume=data1 node=n2
until_true "$name ticks on n1" ticked_on $name n1 "$before"
writes_on $name data1 n1
until_true "n2 has ended its own" no_qemu n2 $name
before volume.cut-off volume=data1 node=n2 -- vm.was-on "vm $name" node=n2

note "with its paths it has the volume again when it has booted"
lab join-storage n2
power_cycle n2
until_true "n2 reaches it again" access_is data1 n2 direct
remove_volume data1 $name
