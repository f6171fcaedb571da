# shellcheck shell=bash disable=SC2154
# the bench images in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# limit: 900
. "$lab_home/lib/bench.sh"
bench volume --images --runs 1 --mib 64
has_figures 'd["over_peer"]'
