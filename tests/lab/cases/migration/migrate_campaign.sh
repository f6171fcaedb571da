# shellcheck shell=bash disable=SC2154
# 23 migrations, three of them slowed, with processes, nodes and wires failing in the middle of them; see tests/lab/migrate-campaign
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 1800
may_fence n1 n2 n3	# the campaign knows which, and when
campaign() { # OPTION...
	"$lab_home/migrate-campaign" "$@" --lab "$lab_dir" 2>&1 | tee "$scratch/campaign" ||
		fail "$(sed -n 's/.*FAILED: //p; s/.* in move /in move /p' "$scratch/campaign" | paste -sd ' ')"
}
campaign --moves 20 --seed 654 --slowed 0
campaign --moves 3 --seed 3 --slowed 1 --guests 1
