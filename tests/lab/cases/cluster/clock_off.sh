# shellcheck shell=bash disable=SC2154
# status on every node names a node whose clock is off, until that is mended, and nothing is written to the log
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
need_programs faketime
clock_problems() { { ctl_on "$1" status --json || true; } | field '"; ".join(p["reason"] for p in d["clock_problems"])'; }
says() { clock_problems "$1" | tee /dev/stderr | grep -xE "$2" >/dev/null; } # NODE PATTERN
shift_clock() { lab exec n2 sh -c "echo '$1' >/var/shift.new && mv /var/shift.new /var/shift"; }

note "clusterd on n2 reads its wall clock through a file"
daemon=$LAB_BUILD/clusterd/clusterd
shift_clock +0
lab exec n2 sh -c "cp $daemon /var/clusterd && cat >/var/shifted && chmod +x /var/shifted && mount --bind /var/shifted $daemon" <<-END
	#!/bin/sh
	export LD_PRELOAD='$(faketime -m -f +0 printenv LD_PRELOAD)' ASAN_OPTIONS=verify_asan_link_order=0
	export FAKETIME_TIMESTAMP_FILE=/var/shift FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1
	exec /var/clusterd "\$@"
END
lab service n2 restart clusterd
until_true "all are up" all_up
until_true "the agents are well" agents_ok
equal "the problems at first" "" "$(clock_problems n1)"

note "it is three years behind"
shift_clock -1095d
for node in n1 n2 n3; do
	until_true "$node says so" says $node 'the clock of n2 is 1095 d behind other nodes: [^;]*chronyc makestep there'
done
has "status" 'WARNING.*the clock of n2 is 1095 d behind' "$(ctl status || true)"

note "it jumps ahead, and is mended"
event=$(last_event)
shift_clock +600
until_true "n1 says so" says n1 'the clock of n2 is 10 min ahead [^;]*'
shift_clock +0
for node in n1 n2 n3; do
	until_true "$node warns no more" says $node ''
done
equal "the last event" "$event" "$(last_event)"
