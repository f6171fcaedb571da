# shellcheck shell=bash disable=SC2154
# the load history survives restarts, damaged files and the loss of a node
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: more
# Prints where the VM's history starts, and 1 if it used memory then.
first_step() { # NODE PERIOD
	ctl_on "$1" vm load-history recorded --last "$2" --json |
		field '"%d %d" % (d["end_ms"] // d["step_ms"] - len(d["cpu"]), d["resident_mib"][0] > 0)'
}
knows() { [[ $(first_step "$1" 7d) == "$week" && $(first_step "$1" 366d) == "$year" ]]; } # NODE
all_know() { week=$(first_step n1 7d) && year=$(first_step n1 366d) && knows n2 && knows n3; }
daemons() { for node in "${@:2}"; do lab service "$node" "$1" clusterd; done; } # VERB NODE...

set_for_now balance.window_s 10
set_for_now node.freeze_s 300
add_on recorded n3
until_true "all nodes know the VM's load" all_know
week=$(first_step n1 7d) year=$(first_step n1 366d)
has "whether it uses memory" ' 1$' "$week"
has "the table" '[0-9] % .* MiB ' "$(ctl vm load-history recorded | tee /dev/stderr)"
# A stopped VM gets no new samples, so all later answers come from the files.
done_ ctl vm stop recorded --force

note "all daemons restart; n1 has damaged files, and n2 has none"
daemons stop n1 n2 n3
lab exec n1 sh -c 'shred -n 1 -x /var/lib/clusterd/history.*'
lab exec n2 sh -c 'rm /var/lib/clusterd/history.*'
daemons start n1 n2
until_true "n1 has quorum" open_on n1
equal "the load in damaged files" 0 "$(ctl vm load-history recorded --json | field 'len(d["cpu"])')"
daemons start n3
until_true "all are up" all_up
until_true "n1 gets the history from n3" knows n1

note "n3 is lost, and its history is not"
knows_n3() { [[ $(ctl node load-history n3 --json | field 'any(d["free_mib"])') == true ]]; }
until_true "the load of n3 is recorded" knows_n3
lab kill n3
until_true "n3 is lost" lost_or_off n3
until_true "n2 gets the history from n1" knows n2
has "the table of n3" '[0-9] % .*iB ' "$(ctl_on n2 node load-history n3 | tee /dev/stderr)"
boot_all
