# shellcheck shell=bash disable=SC2154
# validate guests moves its guests over all pairs of nodes, finds one planted lost write, and cleans up
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh
# limit: 900
# shellcheck disable=SC1091
. "$lab_home/lib/soak.sh"

refused 3 'no soak test has been run yet' ctl validate guests status
refused 2 'needs a duration' ctl validate guests
refused 3 "no node 'n9'" ctl validate guests --for 1h --cut n9
refused 1 'run it on another node' ctl validate guests --for 1h --cut n1
refused 1 'is not on a volume' ctl validate guests --for 1h --iso /etc/passwd
refused 1 'to confirm without a prompt' ctl validate guests --for 1h
has "the plan" 'No node will be powered off' "$(ctl validate guests --for 1h --plan)"
equal "the VMs" "" "$(vm_names)"

begin_soak --for 1h --move-every 1h
disk=$(soak_folder)/2.raw
# Sector 16 gets the writes 1, 513, and so on.
block() { dd if="$disk" skip=16 count=1 status=none; }
is_rewritten() { ! block | cmp -s - "$scratch/old"; }
refused 1 'has not finished' ctl_on n2 validate guests --for 1h --yes
until_true "all pairs have had a move" soak_is 'd["figures"]["pairs"] == 6'
equal "faults so far" 0 "$(soak_of 'd["figures"]["faults"]')"

note "the storage forgets one write"
block >"$scratch/old"
until_true "the block is written again" is_rewritten
dd if="$scratch/old" of="$disk" seek=16 conv=notrunc,fsync status=none
soak_ends 1 failed
equal "lost writes" 1 "$(result 'd["figures"]["lost_writes"]')"
has "the text" 'soak-.*-2 lost writes' "$(ctl_on n3 validate guests status || true)"
done_ happened soak.failed
equal "power cuts" 0 "$(count_events power-test.begun)"
is_cleaned ""
