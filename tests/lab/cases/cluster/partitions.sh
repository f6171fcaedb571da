# shellcheck shell=bash disable=SC2154
# a node is cut off, half deaf, flaps; the switch is off; power comes back in any order: each in turn, see tests/lab/campaign
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --links 2
# set: long
# limit: 3600
may_fence n1 n2 n3	# the campaign knows which, and when
# By one of the seeds nodes end their own guests.
for seed in 1 2; do
	"$lab_home/campaign" --minutes 4 --seed $seed --kinds deaf,flapping,switch,cable,blackout,corosync-hangs \
		--lab "$lab_dir" 2>&1 | tee "$scratch/campaign" ||
		fail "$(sed -n 's/.*FAILED: //p; s/.* in step /in step /p' "$scratch/campaign" | paste -sd ' ')"
done
