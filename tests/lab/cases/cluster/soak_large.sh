# shellcheck shell=bash disable=SC2154
# validate guests moves a large, busy guest, and finds a delay of Corosync and a wrong page of memory
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 2 --token 20000
# limit: 900
# shellcheck disable=SC1091
. "$lab_home/lib/soak.sh"

refused 2 'from 32M to 1000G' ctl validate guests --for 1h --large 2T
refused 1 'too little for the large guest' ctl validate guests --for 1h --large 1000G
has "the plan" 'An additional guest fills 64 MiB' "$(ctl validate guests --for 1h --large 64M --plan)"

begin_soak --for 1h --large 64M --move-every 1s
large=$(basename "$(soak_folder)")-3
until_true "it has moved" has_said "$large moved from n2 to n1 in .*; Corosync's longest delay was .* (limit: 20 s)"
equal "faults so far" 0 "$(soak_of 'd["figures"]["faults"]')"

note "Corosync stands on the other node for more than half a token"
is_copied() { [[ $(vm_of "$large" 'd["phase"]') == copying ]]; }
is_not_copied() { ! is_copied; }
# The limit is below the guest's pace, so that the next move lasts.
done_ ctl settings set migration.bandwidth_mib_s 8
done_ ctl vm set "$large" downtime=5m
until_true "an earlier move is over" is_not_copied
until_true "it is on its way" is_copied
corosync=$(lab exec n2 pidof corosync)
lab exec n2 sh -c "kill -STOP $corosync; sleep 11; kill -CONT $corosync"
done_ ctl settings set migration.bandwidth_mib_s 0
until_true "the delay is a fault" has_said "^Fault: Corosync was delayed by .* while $large moved"

note "a page of its memory changes"
signal_soak STOP
until_true "it rests" settled "$large"
node=$(owner "$large")
address=$(lab exec "$node" virsh qemu-monitor-command "$large" --hmp gpa2hva 0x2000000 | grep -o '0x[0-9a-f]*' | tail -n 1)
# Several pages, because the guest may be about to overwrite one.
lab exec "$node" dd if=/dev/zero of="/proc/$(qemu_pids "$node" "$large")/mem" bs=4k seek=$((address / 4096)) count=8 \
	conv=notrunc status=none
signal_soak CONT
soak_ends 1 failed
has "the findings" "$large found a corrupted page in its memory" "$(result 'd["figures"]["findings"]')"
equal "lost writes" 0 "$(result 'd["figures"]["lost_writes"]')"
is_cleaned ""
