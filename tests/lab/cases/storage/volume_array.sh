# shellcheck shell=bash disable=SC2154
# an array that wants a password, has one way only at first, and forgets who may write
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
place=/clusterstorage/data1

tgt() { nsenter -t "$(cat "$lab_dir/world.pid")" -m -n -p tgtadm --lld iscsi --op "$1" --mode "${@:2}"; }
has_one_way() { access_is data1 n2 direct && volume_reports data1 n2 lun.some-paths-wait up=1 paths=2; }

prepare_nodes n1 n2

note "two nodes that cut each other off at the same moment: one of them is left"
race() { # NODE OTHER ROUND MOMENT
	trap - ERR # one of them loses
	lab exec "$1" sh -c "while [ \$(date +%s) -lt $4 ]; do :; done
		exec $LAB_BUILD/tests/agents/volumectl cut ${array_way[*]} lun=1 node=${1#n} admission=$3 \
			victim=${2#n} victim-admission=$3"
}
for node in n1 n2; do
	done_ volumectl $node attach "${array_way[@]}" lun=1 node=${node#n} admission=1
done
touch "$lab_dir/formatted"
done_ volumectl n1 format-force "${array_way[@]}" lun=1 node=1 admission=1
for round in 1 2 3 4 5; do
	for node in n1 n2; do
		done_ volumectl $node admit "${array_way[@]}" lun=1 node=${node#n} admission=$round
	done
	[[ $round != 1 ]] || done_ volumectl n1 own "${array_way[@]}" lun=1 node=1 admission=1
	moment=$(($(lab exec n1 date +%s) + 5))
	race n1 n2 $round $moment &
	one=$!
	race n2 n1 $round $moment &
	other=$!
	won=0
	if wait $one; then won=$((won + 1)); fi
	if wait $other; then won=$((won + 1)); fi
	equal "nodes that have cut off the other one" 1 $won
	rights=$(volumectl n1 rights path=/dev/sda)
	note "$rights"
	equal "the reservation" type=5 "$(head -1 <<<"$rights")"
	equal "nodes that may write" 1 "$(grep -o 'node=[0-9]*' <<<"$rights" | sort -u | wc -l)"
done
for node in n1 n2; do
	done_ volumectl $node detach "${array_way[@]}" lun=1 node=${node#n} admission=1
done

note "a password: a wrong one is said to be wrong, and is found nowhere"
wwid=$(wwid_of 1)
echo nodes right-password >"$lab_dir/array/account" # it starts anew later
done_ tgt new account --user nodes --password right-password
done_ tgt bind account --tid 1 --user nodes
lab cut-storage n2 2
echo password=wrong-password | done_ ctl volume add data1 --device "$wwid" --lun 1 --user nodes --secret-stdin \
	--iscsi "$array_iqn@$array_portals" --format-anyway --no-wait
until_true "volume show says so" volume_reports data1 any any text:iscsi.node-refused
echo password=right-password | done_ ctl volume set data1 --secret-stdin
for node in n1 n2; do
	until_true "$node reaches it" access_is data1 $node direct
	if lab exec $node grep -rl right-password /var/log /var/lib/clusterd /run/clusterd; then
		fail "the password lies in a file of clusterd on $node"
	fi
	# open-iscsi keeps it, for root alone.
	equal "files of $node with the password that others than root can read" "" \
		"$(lab exec $node find /etc/iscsi /etc/multipath -type f -perm /077 -exec grep -l right-password {} + || true)"
done

note "the other way of n2 comes later: it is taken when the volume is mounted anew"
until_true "n2 has one way" has_one_way
lab join-storage n2 2
done_ ctl volume offline data1 --timeout 900s
done_ ctl volume online data1 --timeout 900s
until_true "n2 has both" has_full_access data1 n2

note "the array loses its power for a moment, while n2 writes"
done_ lab exec n2 sh -c "while [ ! -e $place/enough ]; do
	dd if=/dev/zero of=$place/written bs=64k count=4 oflag=direct 2>/dev/null || exit 1
	echo x >>$place/turns; sleep 0.3; done" &
writer=$!
turns() { lab exec n1 stat -c %s $place/turns 2>/dev/null || echo 0; }
has_written() { (($(turns) > $1)); }
until_true "n2 writes" has_written 1
lab array reboot
nodes_with_rights() {
	[[ $(volumectl n1 rights path=/dev/sda | tee /dev/stderr | sed 's/ key=.*//' | sort -u | paste -sd ' ') == \
		"node=1 node=2 type=5" ]]
}
until_true "the array knows again who may write" nodes_with_rights
until_true "n2 goes on" has_written "$(($(turns) + 1))"
done_ lab exec n1 touch $place/enough
wait $writer || fail "a write of n2 failed"
done_ ctl volume offline data1 --timeout 900s
done_ ctl volume remove data1 --yes
rm "$lab_dir/array/account"
done_ tgt unbind account --tid 1 --user nodes
done_ tgt delete account --user nodes
