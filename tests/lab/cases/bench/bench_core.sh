# shellcheck shell=bash disable=SC2154
# the bench core in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# limit: 900
. "$lab_home/lib/bench.sh"
done_ make -C "$LAB_BUILD" tests/bench/core tests/bench/history tests/sim/sim
measure "$LAB_BUILD/tests/bench/core"
has_figures d
measure env -C "$scratch" "$LAB_BUILD/tests/bench/history"
has_figures d
measure "$LAB_BUILD/tests/sim/sim" --json --nodes 3
has_figures d
