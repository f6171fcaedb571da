# shellcheck shell=bash disable=SC2154,SC2034
# SPDX-License-Identifier: GPL-2.0-or-later
# The stepping guest $name at two sites (lab up --far), after lib/steps.sh and lib/backups.sh.

near_dir=$lab_dir
far_store=$lab_dir/far/shared/.vault

# near COMMAND..., far COMMAND...: any function of a case acts on that site. Each site hears the guest by itself.
near() { at_site "$near_dir" steps "$@"; }
far() { at_site "$near_dir/far" far-steps "$@"; }
at_site() {
	local lab_dir=$1 steps_log=$scratch/$2.log vault=$1/shared/.vault first_event=0
	"${@:3}"
}

# Its vdb has random data behind the steps, so that a whole copy and its changes differ on the line.
ballast_mib=16
add_heavy_stepping() {
	add_stepping "$name" $((8 + ballast_mib))M
	head -c ${ballast_mib}M /dev/urandom >"$scratch/ballast"
	qemu-io -c "write -s $scratch/ballast 8M ${ballast_mib}M" "$lab_dir/shared/$name/vdb.qcow2" >/dev/null
	# It has no power button.
	done_ ctl vm set "$name" stop_timeout=1s
	uuid=$(vm_of "$name" 'd["uuid"]')
}

# Types the line that the other side has printed. Sets $peer to the name in it.
type_peer_add() { # PRINTED
	local words
	read -ra words <<<"$(grep -o 'clusterctl peer add .*' <<<"$1")"
	done_ ctl "${words[@]:1}"
	peer=${words[3]}
}

peer_answers() { [[ $(ctl peer list --json | field 'd[0]["reached"]') == true ]]; }

# Each site gets a store, and learns of the other. $peer is the far one.
pair_sites() {
	add_vault
	far add_vault
	far listen_to_steps
	far type_peer_add "$(near ctl peer token)"
	near type_peer_add "$(far ctl peer token)"
	until_true "the far site answers" near peer_answers
}

replica_of() { vm_of "$name" 'd["site"]["replicas"][0]'"$1"; } # ["FIELD"]...
sent_job() { vm_of "$name" '(d["site"]["replicas"][0]["sent"] or {}).get("job", 0)'; }
has_sent_since() { replica_of '["problem"]' && (($(sent_job) > $1)); } # JOB
sent_point() { replica_of '["sent"]["point"]'; }
site_is() { vm_of "$name" 'd["site"]["state"]' | grep -x "$1" >/dev/null; }

# The points in this site's store, oldest first.
points_here() {
	/usr/bin/python3 -IS -c 'import glob, json, sys
records = glob.glob("*/*/backup.json", root_dir=sys.argv[1])
for record in sorted(records, key=lambda path: json.load(open(f"{sys.argv[1]}/{path}"))["sequence"]):
    print(record.removesuffix("/backup.json"))' "$vault"
}
newest_point() { points_here | tail -n 1; }

has_ballast() { # POINT
	qemu-img convert -O raw "$vault/$1/vdb.qcow2" "$scratch/vdb.point"
	cmp -i 8M:0 "$scratch/vdb.point" "$scratch/ballast" || fail "$1 has other data behind its steps"
}

line_bytes() { lab line bytes | awk '{ print $1 + $2 }'; }

# The guest boots here once more, finds its disks as after one step, and that step is in the range.
boots_between() { # BOOTS BEFORE, LOW, HIGH
	local step wrong
	until_true "it has read its disks" has_booted_since "$1"
	read -r step wrong <<<"$(grep -E '^[0-9a-f]{8} [0-9a-f]{8}\.' "$steps_log" | tail -n 1 | tr -d .)"
	equal "blocks that are not as after its last step" 00000000 "$wrong"
	((16#$step >= $2 && 16#$step <= $3)) || fail "it goes on from step $((16#$step)), and not from $2 to $3"
	steps_on
}

# The guest goes on here from the newest point; one may still be on its way into the store.
fail_over() {
	local boots low point step
	boots=$(step_boots) low=$(step_in "$(newest_point)")
	point=$(ctl replica failover "$name" --yes "$name" --json | field 'd["point"]')
	step=$(step_in "$name-$uuid/$point")
	((step >= low)) || fail "the failover took $point with step $step, and another point had $low"
	boots_between "$boots" "$step" "$step"
}

kill_site() {
	local node
	# shellcheck disable=SC2046
	may_fence $(nodes)
	for node in $(nodes); do
		lab kill "$node" || ! is_on "$node"
	done
}
