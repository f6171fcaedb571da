# shellcheck shell=bash disable=SC2154
# the packages build on the other Debian, run the main cases there, and share a repository with ours
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# setup: debian packages
# limit: 3000
. "$lab_home/lib/packages.sh"
on_other_debian 'tools/setup build run lab tests packages && tools/check packages &&
	LAB_BUILD=build/check/work/clusterd/build/package tests/lab/run-tests large_tls live node_death quick'
package_test repository "$other_debian"
