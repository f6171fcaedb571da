# shellcheck shell=bash disable=SC2154
# another volume's login by a new portal gives a mounted GFS2 a path, which has its key before it is used
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --luns 2 --lun-size 1024
# set: storage
# limit: 2400
. "$lab_home/lib/volumes.sh"
count() { lab exec n1 cat /run/writer.count; }
counts_beyond() { (($(count) > $1)); }
writer_goes_on() { until_true "n1 goes on writing" counts_beyond "$(($(count) + 3))"; }

prepare_nodes n1 n2
# A node stays logged in to a target that has another LUN, and an earlier case may have used both portals. 21: no session.
done_ lab exec n1 sh -c 'iscsiadm -m session --logout || [ $? = 21 ]'
first_portals=${array_portals%:*}:3261 add_volume data1
# shellcheck disable=SC2016	# the node's shell expands it
done_ lab exec n1 sh -c 'echo 0 >/run/writer.count; (n=0; while [ ! -e /run/writer.stop ]; do
	dd if=/dev/zero of=/clusterstorage/data1/file bs=4k count=16 oflag=direct,sync status=none || exit
	n=$((n + 1)); echo $n >/run/writer.new; mv /run/writer.new /run/writer.count; sleep 0.2
	done; touch /run/writer.done) </dev/null >/run/writer.log 2>&1 &'
writer_goes_on

until_true "n1 leaves the missing path to its next mount" volume_reports data1 n1 lun.some-paths-wait
done_ ctl volume set data1 "portals=$array_portals" --timeout 600s
done_ volumectl n1 attach "${array_way[@]}" lun=2 node=1 admission=1
until_true "n1 has both paths" has_full_access data1 n1
writer_goes_on

note "only the new path is left"
lab cut-storage n1 1
until_true "n1 misses the old one" volume_reports data1 n1 lun.some-paths
writer_goes_on
lab join-storage n1 1
until_true "n1 has both paths again" has_full_access data1 n1
done_ lab exec n1 touch /run/writer.stop
until_true "the writer has ended" lab exec n1 test -e /run/writer.done
equal "its errors" "" "$(lab exec n1 cat /run/writer.log)"
if has_withdrawn n1; then fail "GFS2 has withdrawn"; fi
done_ ctl volume offline data1 --timeout 900s
done_ ctl volume remove data1 --yes
