# shellcheck shell=bash disable=SC2154
# a late token makes one node ready to fence, which switches nothing by itself
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --token 20000
# set: more
may_fence n3
fence_agent() { lab exec "$1" pgrep -of '^[^ ]*clusterd-agent-fence'; }
has_none() { ! fence_agent "$1"; }
watcher() { lab exec n1 pgrep -f 'agent-ring --watch$'; }
watcher_requests() {
	lab exec n1 corosync-cmapctl -m stats "stats.ipcs.service0.$(watcher)." |
		sed -n 's/.*[.]requests .* = //p'
}
# It asks twice for each of two links of 64 nodes.
is_watching() { (($(watcher_requests) + 0 >= 256)); }
is_another_watching() { [[ $(watcher) != "$1" ]] && is_watching; }

note "the watcher comes back after its own death, and after Corosync's"
until_true "n1 watches" is_watching
first_watcher=$(watcher)
lab exec n1 kill -KILL "$first_watcher"
until_true "another one watches" is_another_watching "$first_watcher"
lab service n1 restart corosync
until_true "it watches the new Corosync" is_watching
until_true "all are up" all_up

add_on patient n3
set_for_now fence.timeout_s 600
first_event=$(last_event)
lab cut n3
until_true "n1 stands by" fence_agent n1
lab join n3
requests=$(watcher_requests)
done_ ctl vm migrate patient n2
done_ ctl vm migrate patient n3
equal "fencings for a short silence" 0 "$(count_events fence.begun)"
equal "boots of the guest" 1 "$(boots patient)"
done_ has_none n2
done_ has_none n3

note "the process that stands by makes the call"
done_ fence_agent n1
lab kill n3
until_true "n3 is proven off" happened fence.proven-off 'node n3'
until_true "no process stands by any more" has_none n1
lab start n3
until_true "all are up" all_up
equal "requests of the watcher, which would make Corosync spin" "${requests:?}" "$(watcher_requests)"
