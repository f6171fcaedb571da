# shellcheck shell=bash disable=SC2154
# the bench commit in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# limit: 900
. "$lab_home/lib/bench.sh"
done_ make -C "$LAB_BUILD" tests/bench/floor
bench commit --runs 1 --seconds 1 --restarts 2 --snapshot 2
has_figures 'd["median"], d["restarts"]'
