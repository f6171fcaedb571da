# shellcheck shell=bash disable=SC2154
# the bench create in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# setup: packages
# limit: 900
. "$lab_home/lib/bench.sh"
[[ -d ${LAB_PACKAGES:-} ]] || skip "needs LAB_PACKAGES, a folder with the packages of tools/package"
bench create "$LAB_PACKAGES" 1
has_figures 'd["from_nothing_s"], d["validate_s"]'
