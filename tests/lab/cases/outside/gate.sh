# shellcheck shell=bash disable=SC2154
# the protocol is the same by socket, relay and HTTPS; paths, keys and limits of the gate
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
. "$lab_home/lib/gate.sh"

need_validator
start_gates n1 n2
refused 1 "refusing to run as root" lab exec n1 "$gate_dir/gate/clusterd-gate" --tls "$gate_dir"
guests+=(web1)
lab guest web1 96 >"$lab_dir/shared/gate/web1.xml"
lab exec n1 /usr/bin/python3 -B "$lab_home/lib/gate_protocol.py" || fail "a test of gate_protocol.py has failed"
lab exec n1 /usr/bin/python3 -B "$lab_home/lib/gate_paths.py" || fail "a test of gate_paths.py has failed"

note "a gate outlives its daemon"
done_ lab exec n2 systemctl stop clusterd
until_true "n2 says that it cannot decide" gate_health_is n2 503
done_ lab exec n2 systemctl start clusterd
until_true "n2 can decide again" gate_health_is n2 200
stop_gates
