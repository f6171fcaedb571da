# shellcheck shell=bash disable=SC2154
# the bench placement in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# setup: extra
# limit: 900
. "$lab_home/lib/bench.sh"
/usr/bin/python3 -c 'import scipy' || skip "needs apt install python3-scipy"
done_ make -C "$LAB_BUILD" tests/bench/day tests/bench/decide
# The part "peers" would install Pacemaker, which clusterctl validate rightly objects to.
for what in 'speed --nodes 8 --vms 200 --runs 1' 'exact -n 20' 'day -n 1' decide; do
	# shellcheck disable=SC2086
	bench placement $what
	has_figures d
done
