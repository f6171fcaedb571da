# shellcheck shell=bash disable=SC2154
# the bench volume in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# limit: 2400
. "$lab_home/lib/bench.sh"
bench volume --runs 1
has_figures 'd["io"], d["death"]["median"]'
