# shellcheck shell=bash disable=SC2154
# each of two paths is lost and comes back while a guest writes by both at once
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage --lun-size 1024
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
name=on-two-paths

# This array forgets a path's key when a node logs in again. It refuses writes on that path until the key is back,
# which ends the file system. So multipathd has to register the key. The array still lists the key of an ended
# login, which no node can use.
keys_of_n2() { volumectl n1 rights path=/dev/sda | grep -c '^node=2 ' || true; }

for node in n1 n2; do
	# With Debian's defaults, multipathd maps only the LUNs that it is told of. Writes use all paths in turn.
	done_ lab exec $node sh -c 'printf "defaults {\n\tpolling_interval 2\n\tpath_grouping_policy multibus\n}\n" \
		>/etc/multipath.conf'
done
prepare_nodes n1 n2
add_volume data1
for node in n1 n2; do
	until_true "$node reaches it by both paths" has_full_access data1 $node
done
add_on_volume $name data1 n2
equal "keys of n2 at the array" 2 "$(keys_of_n2)"

has_one_path() { access_is data1 n2 direct && volume_reports data1 n2 lun.some-paths,lun.some-paths-wait up=1 paths=2; }
for way in 1 2 1; do
	note "n2 loses its path $way"
	keys=$(keys_of_n2)
	lab cut-storage n2 $way
	until_true "volume show says so" has_one_path
	writes_on $name data1 n1
	lab join-storage n2 $way
	until_true "it has both again" has_full_access data1 n2
	for turn in 1 2 3 4 5; do
		writes_on $name data1 n1
	done
	equal "keys of n2, with the one of its new login" $((keys + 1)) "$(keys_of_n2)"
	if has_withdrawn n2; then fail "GFS2 has withdrawn on n2"; fi
done
no_disk_errors $name
remove_volume data1 $name
