# shellcheck shell=bash disable=SC2154
# the bench load in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# limit: 900
. "$lab_home/lib/bench.sh"
# The agent reports the load once a minute.
bench load --guests 4 --seconds 60
has_figures 'd["reports"], d["guests"]'
