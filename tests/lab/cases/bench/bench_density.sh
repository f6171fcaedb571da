# shellcheck shell=bash disable=SC2154
# the bench density in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# limit: 900
. "$lab_home/lib/bench.sh"
bench density --guests 9 --seconds 5 --tick 0
has_figures 'd["over_virsh"]'
