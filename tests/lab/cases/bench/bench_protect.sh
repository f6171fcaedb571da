# shellcheck shell=bash disable=SC2154
# the bench protect in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# setup: extra
# limit: 900
. "$lab_home/lib/bench.sh"
need_programs virtnbdbackup:virtnbdbackup strace:strace
bench protect --runs 1 --mib 64 --changed 4 --seconds 130
has_figures 'd["points"], d["nights"], d["drain"], d["site"]'
