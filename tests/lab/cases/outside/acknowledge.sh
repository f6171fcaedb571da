# shellcheck shell=bash disable=SC2154
# an acknowledged warning is listed apart on all nodes, and is new again when it comes back
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh

problem() { ctl problem list --json | field "[$1 for p in d if p['key'] == 'disarmed'][0]"; }
is_listed() { problem 'p["id"]' >/dev/null; }
is_known() { [[ $(problem '"acknowledged" in p') == "$1" ]]; }
status_on() { ctl_on "$@" || true; }
counts_one() {
	local node
	for node in $(nodes); do ctl_on "$node" metrics; done | grep -x 'clusterd_problems_acknowledged{severity="warning"} 1'
}
has_lapsed() { [[ $(status_on n1 status --json | field 'len(d["acknowledged"])') == 0 ]]; }

done_ ctl disarm --for 1h
until_true "the warning is listed" is_listed
id=$(problem 'p["id"]')
refused 3 'no problem' ctl problem acknowledge 00000000
refused 3 'not acknowledged' ctl problem reopen "$id"
done_ ctl problem acknowledge "$id" --reason "new switch"
until_true "it is acknowledged" is_known true
is_apart_on_n3() { TZ=Asia/Tokyo status_on n3 status | grep -A 1 '^acknowledged by root.*: new switch$' | grep 'disarmed by'; }
until_true "n3 lists it apart" is_apart_on_n3
until_true "the leader counts it" counts_one
done_ ctl problem reopen "$id"
until_true "it is open again" is_known false

note "the exit status changes only on request"
is_all_known() {
	for other in $(ctl problem list --json | field '" ".join(p["id"] for p in d if "acknowledged" not in p)'); do
		ctl problem acknowledge "$other" || true
	done
	ctl status --ignore-acknowledged --nagios | grep '^OK: .* acknowledged'
}
until_true "all is acknowledged" is_all_known
has "the released status" '^WARNING: acknowledged.* exit 1$' "$({ ctl status --nagios || echo "exit $?"; } | paste -sd ' ')"

note "the acknowledgement lapses with its warning"
for other in $(ctl problem list --json | field '" ".join(p["id"] for p in d if p["key"] != "disarmed")'); do
	done_ ctl problem reopen "$other"
done
done_ ctl arm
until_true "it has lapsed" has_lapsed
done_ ctl disarm --for 1h
until_true "the warning is back" is_listed
equal "its id" "$id" "$(problem 'p["id"]')"
done_ is_known false
done_ ctl arm
