# shellcheck shell=bash disable=SC2154
# the bench overload in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# limit: 900
. "$lab_home/lib/bench.sh"
bench overload --minutes 0.2 --times 1
has_figures 'd["processors"]'
