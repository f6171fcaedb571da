# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# The spec of the VM $name.

apply() { ctl vm apply "$name" - "${@:2}" <<<"{\"spec\": {$1}}"; } # FIELDS OPTION...
spec() { ctl vm spec "$name" | field "$1"; }
etag() { spec 'd["etag"]'; }
# Prints the changes of an answer as FIELD:WHEN.
changes() { apply "$@" --json | field '" ".join(c["field"] + ":" + c["when"] for c in d["changes"])'; }
files() { (cd "$lab_dir/shared" && find "$name" -type f -printf '%f\n' 2>/dev/null || true) | sort | xargs; }

# A refusal must leave the VM and its files as they were.
changes_nothing() { # CODE PATTERN FIELDS OPTION...
	local before
	before="$(etag) $(files)"
	refused "$1" "$2" apply "${@:3}"
	equal "the VM after a refusal" "$before" "$(etag) $(files)"
}

reads_back() {
	ctl vm spec "$name" >"$scratch/read.json"
	equal "what is read changes nothing" false "$(ctl vm apply "$name" - --json <"$scratch/read.json" | field 'd["changed"]')"
}

has_bridges() { [[ $(ctl node list --json | field 'all("br7" in n["facts"]["bridges"] for n in d)') == true ]]; }
add_bridges() {
	local node
	for node in $(nodes); do
		lab exec "$node" sh -c 'ip link add br6 up type bridge && ip link add br7 up type bridge'
	done
	until_true "the nodes report their bridges" has_bridges
}
