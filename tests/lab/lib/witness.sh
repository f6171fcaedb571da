# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases with two whole machines and a disk witness. Their BMCs do not answer.
. "$lab_home/lib/volumes.sh"

witness_is() { [[ $(ctl volume show data1 --json | field 'd["witness"]') == "$1" ]]; }
waits_with() { { ctl_on "$1" status --json || true; } | has_message 'd["standing"]' why_not any "text:$2"; } # NODE MESSAGE

# The guest "kept" runs on n2 afterwards.
begin_witness() { # DRIVER
	prepare_nodes n1 n2
	add_volume data1 --driver "$1"
	until_true "the volume is recommended" witness_is recommended
	refused 1 'not on a LUN' ctl volume set shared witness=yes
	done_ ctl volume set data1 witness=yes
	witness_is in-force || fail "volume set has not waited for the witness"
	refused 1 'is the disk witness' ctl volume offline data1
	refused 1 'is the disk witness' ctl volume remove data1 --yes
	add_on_volume kept data1 n2
	may_fence n1 n2
	lab bmc n1 cut
	lab bmc n2 cut
}

# The node with the guest loses its power, so the survivor is not the preferred node.
pull_cord() {
	local count
	count=$(ticks kept)
	lab kill n2
	until_true "the guest ticks on n1" ticked_on kept n1 "$count"
	before witness.won 'node n1' -- volume.cut-off volume=data1 node=n2
	before volume.cut-off volume=data1 node=n2 -- vm.runs-on 'vm kept' node=n1
	equal "proofs of death" 0 "$(count_events fence.proven-off)"
	writes_on kept data1 n1
}

both_are_back() {
	until_true "both are up" all_up
	until_true "n1 reaches the volume" access_is data1 n1 direct
	until_true "n2 reaches the volume" access_is data1 n2 direct
	until_true "the witness is in force" witness_is in-force
}

end_witness() {
	lab bmc n1 join
	lab bmc n2 join
	done_ ctl volume set data1 witness=no
	remove_volume data1 kept
}
