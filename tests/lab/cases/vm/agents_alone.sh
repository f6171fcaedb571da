# shellcheck shell=bash disable=SC2154
# the agents without a daemon, with a real libvirt and BMC; see tests/agents/prove.py
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# limit: 1500
done_ lab up -n 2 --bare
python3 -B "$lab_home/../agents/prove.py" "$lab_dir" "$LAB_BUILD" || fail "a scenario has failed"
