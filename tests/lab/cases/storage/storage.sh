# shellcheck shell=bash disable=SC2154
# an array: one LUN by two ways, GFS2 on it, and what a cut cable and a lost node do to that
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage
# set: storage
# limit: 1800
target=iqn.2000-01.test.lab:array
place=/clusterstorage/data1
table=$(sed -n 's/^name=//p' "$lab_dir/settings"):data1

in_nodes() { # COMMAND...: in both at once
	local node jobs=()
	for node in n1 n2; do
		done_ lab exec "$node" "$@" &
		jobs+=($!)
	done
	for node in "${jobs[@]}"; do
		wait "$node" || exit
	done
}

# A way that is lost is seen after 4 s, and for 10 minutes what is written waits for it.
log_in='set -e
for portal in 10.79.0.254:3260 10.80.0.254:3260; do
	iscsiadm -m node -T "$0" -p $portal -o new
	iscsiadm -m node -T "$0" -p $portal -o update \
		-n "node.conn[0].timeo.noop_out_interval" -v 2 \
		-n "node.conn[0].timeo.noop_out_timeout" -v 2 \
		-n node.session.timeo.replacement_timeout -v 600
	iscsiadm -m node -T "$0" -p $portal --login
done'
disks() { lab exec "$1" sh -c 'cat /sys/block/sd*/device/wwid'; }
has_two_disks() { [[ $(disks "$1" | wc -l) == 2 ]]; }
sessions() { lab exec "$1" sh -c 'cat /sys/class/iscsi_session/*/state'; }
all_sessions() { [[ $(sessions "$1" | tee /dev/stderr | sort -u) == "$2" ]]; }
say() { done_ lab exec "$1" sh -c "echo $3 >$place/$2 && sync $place/$2"; }
reads() { equal "what $1 reads in $2" "$3" "$(lab exec "$1" cat "$place/$2")"; }

in_nodes sh -c "$log_in" $target
for node in n1 n2; do
	until_true "$node has the LUN by both ways" has_two_disks $node
done
equal "names of the LUN" 1 "$({ disks n1 && disks n2; } | sort -u | wc -l)"

note "one file system on both"
touch "$lab_dir/formatted"
done_ lab exec n1 mkfs.gfs2 -K -O -j 2 -J 32 -p lock_dlm -t "$table" /dev/sda
in_nodes sh -c "mkdir -p $place && mount -t gfs2 -o noatime /dev/sda $place"
say n1 one from-n1
say n2 other from-n2
reads n2 one from-n1
reads n1 other from-n2

note "n2 without its storage waits"
lab cut-storage n2
say n2 held from-n2-too &
writer=$!
until_true "n2 has lost both ways" all_sessions n2 FAILED
kill -0 $writer || fail "n2 wrote without storage"
lab join-storage n2
wait $writer || exit
until_true "n2 has them again" all_sessions n2 LOGGED_IN
reads n1 held from-n2-too

note "the whole array goes away, and comes back"
lab array stop
for node in n1 n2; do
	until_true "$node has lost both ways" all_sessions $node FAILED
done
lab array start
say n1 one from-n1-again
reads n2 one from-n1-again

note "n1 loses its power: n2 can write what n1 had open"
may_fence n1
via=n2
lab kill n1
say n2 one from-n2-alone
reads n2 one from-n2-alone
until_true "n2 goes on" open_on n2	# n1 may have been powered off by then, too
lab start n1
until_true "both are up" all_up
done_ lab exec n1 iscsiadm -m node -o delete
done_ lab exec n2 sh -c "umount $place && iscsiadm -m node -T $target --logout && iscsiadm -m node -o delete"
