# shellcheck shell=bash disable=SC2154
# the bench recovery in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# limit: 900
. "$lab_home/lib/bench.sh"
bench recovery --runs 1
has_figures 'd["proofs"]["power"], d["proofs"]["self"]'
