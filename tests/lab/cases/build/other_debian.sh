# shellcheck shell=bash disable=SC2154
# all programs of make check, with the compiler and the libraries of the other Debian, 13 on 12 and 12 on 13
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# setup: debian packages
# limit: 3600
. "$lab_home/lib/packages.sh"
on_other_debian 'tools/setup build run tests packages && tools/check packages &&
	tests/programs build/check/work/clusterd/build/package fast slow'
