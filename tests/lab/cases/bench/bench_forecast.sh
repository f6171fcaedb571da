# shellcheck shell=bash disable=SC2154
# the bench forecast in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# limit: 900
. "$lab_home/lib/bench.sh"
bench forecast --guests 2 --runs 1
has_figures 'd["power_off"]["forecast_s"], d["lease"]["outage_s"]'
