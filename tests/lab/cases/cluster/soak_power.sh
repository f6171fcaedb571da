# shellcheck shell=bash disable=SC2154
# validate guests cuts the power of a named node, never below another VM, and finds writes that a crash has lost
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh --token 7000
# limit: 900
# shellcheck disable=SC1091
. "$lab_home/lib/soak.sh"

boot_of() { lab exec "$1" cat /proc/sys/kernel/random/boot_id; }
n2=$(boot_of n2) n3=$(boot_of n3)
done_ ctl fence test bmc-n3
begin_soak --for 1s --cut n3
soak_ends 0 passed
equal "cuts, pairs, losses" "1 6 0" "$(result '"{cuts} {pairs} {lost_writes}".format(**d["figures"])')"
equal "a guest was hit" true "$(result 'd["figures"]["failover_max_ms"] > 0')"
equal "fencings" 0 "$(count_events fence.begun)"
equal "the boot of n2" "$n2" "$(boot_of n2)"
differ "the boot of n3" "$n3" "$(boot_of n3)"
is_cleaned ""

note "a user's VM comes to the node after the plan"
"$lab_home/lib/idle_guest.py" "$lab_dir" own | done_ ctl vm add -
until_true "it runs" runs own
done_ ctl vm stop own --force
refused 1 'a miswired one' ctl validate guests --for 1h --cut n2 --yes
n3=$(boot_of n3)
begin_soak --for 1h --cut n3 --move-every 1h
signal_soak STOP
done_ ctl vm set own owners=n3
done_ ctl vm start own
signal_soak CONT
until_true "the cut is left out" has_said 'Skipping the power cut of n3: own is running on n3'

note "the cluster refuses by itself, too"
order_cut() {
	printf '{"id":1,"do":"command","command":{"node_rehearse":{"name":"%s","device":"bmc-%s","soak":"%s"}}}\n' \
		"$1" "$1" "$(soak_of 'd["uuid"]')" | ctl relay | field 'd["error"]["message"]'
}
equal "with another VM" node.bound "$(order_cut n3)"
equal "a node that is not named" soak.not-named "$(order_cut n2)"

note "a guest dies, and its disk is as it was earlier: sound in itself"
folder=$(soak_folder)
guest=${folder##*/}-1
until_true "it rests" runs "$guest"
node=$(owner "$guest")
pid=$(qemu_pids "$node" "$guest")
lab exec "$node" kill -STOP "$pid"
dd if=/dev/zero of="$folder/1.raw" bs=4k seek=1 count=512 conv=notrunc,fsync status=none
lab exec "$node" kill -KILL "$pid"
soak_ends 1 failed
has "the findings" "$guest lost writes" "$(result 'd["figures"]["findings"]')"
is_cleaned own
equal "a soak that is over" soak.not-named "$(order_cut n3)"
refused 1 'own is running on n3' ctl validate guests --for 1h --cut n3 --yes
equal "the boot of n3" "$n3" "$(boot_of n3)"
