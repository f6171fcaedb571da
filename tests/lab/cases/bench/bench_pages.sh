# shellcheck shell=bash disable=SC2154
# the bench pages in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# limit: 900
. "$lab_home/lib/bench.sh"
. "$lab_home/lib/console.sh"
bench pages --vms 50 --pages 2 --seconds 5 --runs 1
has_figures 'd["with"], d["without"], d["with"]["first_view_ms"], d["with"]["search_ms"]'
