# shellcheck shell=bash disable=SC2154
# 20 migrations with processes, nodes and wires failing in the middle of them; see tests/lab/migrate-campaign
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 1800
may_fence n1 n2 n3	# the campaign knows which, and when
"$lab_home/migrate-campaign" --moves 20 --seed 654 --lab "$lab_dir" 2>&1 | tee "$scratch/campaign" ||
	fail "$(sed -n 's/.*FAILED: //p; s/.* in move /in move /p' "$scratch/campaign" | paste -sd ' ')"
