# shellcheck shell=bash disable=SC2154
# the unit tests and some mutants, with the compiler and the libraries of the other Debian, 13 on 12 and 12 on 13
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# limit: 3600
need_programs debootstrap:debootstrap
release=13
! grep -qsx 'VERSION_ID="13"' /etc/os-release || release=12
"$lab_home/../../tools/on-debian" $release sh -c 'tools/setup build run tests packages && tools/check build plain' ||
	fail "they have failed on Debian $release"
