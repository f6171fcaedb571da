# shellcheck shell=bash disable=SC2154
# a node's watchdog is tried out on request: one that resets nothing is found, and one that does is on record
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 480
. "$lab_home/lib/isolation.sh"
is_starving() { (($(date +%s) - $(lab exec n3 stat -c %Y /run/lab/watchdog) > 5)); }
has_booted_since() { (($(node_of n3 'd["incarnation"]') > $1)); }
# A node of the lab can be back before the others have missed it.
boot_anew() {
	local incarnation
	incarnation=$(node_of n3 'd["incarnation"]')
	lab kill n3
	lab start n3
	done_ lab service n3 start watchdog
	until_true "the cluster knows of its boot" has_booted_since "$incarnation"
	until_true "n3 is up" node_is n3 up
}
arm_nodes
done_ ctl node drain n3

note "a node of namespaces has no watchdog that could reset it"
refused 1 'n3 was not reset by its watchdog' ctl validate system --reset n3 --yes n3
differ "when it did not" 0 "$(node_of n3 'd.get("unreset_ms", 0)')"

note "a boot does not change that; and now the lab resets a node whose watchdog is not fed"
boot_anew
differ "when it did not" 0 "$(node_of n3 'd.get("unreset_ms", 0)')"
until_true "all nodes hold a lease" armed
first_event=$(last_event)
ctl validate system --reset n3 --yes n3 >"$scratch/reset.log" 2>&1 &
until_true "n3's watchdog is not fed" is_starving
boot_anew
until_true "that is over" happened power-test.reset 'node n3'
equal "how often it was called lost" 0 "$(count_events node.lost 'node n3')"
wait $! || true # another check may fail in a lab
has "what is on record" 'n3: 20' "$({ ctl validate system --json || true; } |
	field "[c['detail'] for c in d['checks'] if c['check'] == 'system.watchdog-reset'][0]")"
done_ ctl node resume n3
until_true "all nodes hold a lease" armed
disarm_nodes
