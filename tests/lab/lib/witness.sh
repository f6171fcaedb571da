# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases with two whole machines and a disk witness. Their BMCs do not answer.
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/survives.sh"

witness_is() { [[ $(ctl volume show data1 --json | field 'd["witness"]') == "$1" ]]; }
is_beaten() { { ctl_on "$1" status --json || true; } | has_message 'd["standing"]' why_not any text:witness.beaten; }

# The guest "kept" runs on n2 afterwards.
begin_witness() { # DRIVER
	set_for_now node.join_grace_s 10
	prepare_nodes n1 n2
	add_volume data1 --driver "$1"
	until_true "the volume is recommended" witness_is recommended
	refused 1 'not on a LUN' ctl volume set shared witness=yes
	equal "the remedy for a pulled cord" 'clusterctl volume set data1 witness=yes' "$(remedy_of power/n2)"
	done_ ctl volume set data1 witness=yes
	witness_is in-force || fail "volume set has not waited for the witness"
	refused 1 'as the disk witness' ctl volume offline data1
	refused 1 'as the disk witness' ctl volume remove data1 --yes
	add_on_volume kept data1 n2
	may_fence n1 n2
	lab bmc n1 cut
	lab bmc n2 cut
}

# The node with the guest loses its power, so the survivor is not the preferred node.
pull_cord() {
	local count
	equal "the forecast" 'goes-on 0 1' "$(forecast_of power/n2)"
	count=$(ticks kept)
	lab kill n2
	until_true "the guest ticks on n1" ticked_on kept n1 "$count"
	before witness.won 'node n1' -- volume.cut-off volume=data1 node=n2
	before volume.cut-off volume=data1 node=n2 -- vm.runs-on 'vm kept' node=n1
	equal "proofs of death" 0 "$(count_events fence.proven-off)"
	writes_on kept data1 n1
	ctl incident show
}

both_are_back() {
	until_true "both are up" all_up
	until_true "n1 reaches the volume" access_is data1 n1 direct
	until_true "n2 reaches the volume" access_is data1 n2 direct
	until_true "the witness is in force" witness_is in-force
}

one_returns_from_blackout() {
	local count
	note "both lose their power, and only n2 returns"
	lab kill n1 &
	lab kill n2
	wait $!
	count=$(ticks kept)
	lab start n2
	# A machine of the lab loses this link when it boots, and DLM needs it before the first mount.
	done_ lab exec n2 sh -c "set -- \$(grep ^fence_all /etc/dlm/dlm.conf) && mkdir -p \${2%/*} &&
		ln -sf $LAB_BUILD/agents/clusterd-dlm-fence \$2"
	until_true "the guest ticks on n2" ticked_on kept n2 "$count"
	lab start n1
	both_are_back
}

end_witness() {
	lab bmc n1 join
	lab bmc n2 join
	done_ ctl volume set data1 witness=no
	remove_volume data1 kept
}
