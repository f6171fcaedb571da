# shellcheck shell=bash disable=SC2154
# a volume on a SAN grows with its LUN while both nodes use it
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --lun-size 1024
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
place=/clusterstorage/data1

size_on() { lab exec "$1" df -m --output=size $place | tail -1 | tr -d ' '; } # NODE
turns() { lab exec n1 stat -c %s $place/turns; }
has_written() { (($(turns) > $1)); }
sees_more() { (($(size_on "$1") > 1900)); }

prepare_nodes n1 n2
add_volume data1

note "a LUN that is as large as before"
before=$(size_on n1)
said=$(ctl volume grow data1 --timeout 900s 2>&1) || fail "$said"
[[ $said == *"already fills its LUN"* ]] || fail "it says: $said"
equal "its size" "$before" "$(size_on n1)"

note "a larger one, while n2 writes"
done_ lab exec n2 sh -c "while [ ! -e $place/enough ]; do
	dd if=/dev/zero of=$place/written bs=1M count=4 oflag=direct 2>/dev/null || exit 1
	echo x >>$place/turns; done" &
writer=$!
done_ lab array grow 1 2048
said=$(ctl volume grow data1 --timeout 900s 2>&1) || fail "$said"
[[ $said == *"data1 has grown from "* ]] || fail "it says: $said"
note "$said"
sees_more n1 || sees_more n2 || fail "neither node sees more"
until_true "n2 goes on writing" has_written "$(turns)"
done_ lab exec n1 touch $place/enough
wait $writer || fail "a write of n2 failed"

note "n2 fills more than there was"
done_ lab exec n2 fallocate -l 1200M $place/large
done_ lab exec n2 dd if=/dev/zero of=$place/large bs=1M count=1 seek=1199 conv=notrunc oflag=direct
equal "its end on n1" "$((1200 << 20))" "$(lab exec n1 stat -c %s $place/large)"

done_ ctl volume offline data1 --timeout 900s
done_ ctl volume remove data1 --yes

note "another one takes its place"
add_volume data2
done_ ctl volume offline data2 --timeout 900s
done_ ctl volume remove data2 --yes
