# shellcheck shell=bash disable=SC2154
# a late token makes one node ready to fence, which switches nothing by itself
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --token 20000
# set: more
may_fence n3
# The agent of a regular check would pass for one that stands by.
set_for_now fence.check_s 0
fence_agent() { lab exec "$1" pgrep -of '^[^ ]*clusterd-agent-fence'; }
has_none() { ! fence_agent "$1"; }
watcher() { lab exec n1 pgrep -f 'agent-ring --watch$'; }
# It has one connection for the statistics and one for the configuration.
watcher_requests() {
	lab exec n1 corosync-cmapctl -m stats "stats.ipcs.service0.$(watcher)." |
		awk '$1 ~ /[.]requests$/ { sum += $NF } END { print sum + 0 }'
}
# It asks twice for each of two links of 64 nodes, eight addresses and two timeouts, and selects a map.
is_watching() { (($(watcher_requests) >= 277)); }
is_another_watching() { [[ $(watcher) != "$1" ]] && is_watching; }
reload_with() { # SED SCRIPT
	local node
	for node in $(nodes); do lab exec "$node" sed -i "$1" /etc/corosync/corosync.conf; done
	done_ lab exec n1 corosync-cfgtool -R
}
forecasts() { ctl survives --json || true; }
has_link() { grep -q "\"link/$1\"" <<<"$(forecasts)"; } # NUMBER
lacks_link() { has_link 0 && ! has_link "$1"; }
notices_after() { grep -Eq "\"notice_ms\": *$1\b" <<<"$(ctl vm show patient --json)"; } # MS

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
requests=$(watcher_requests)
lab cut n3
until_true "n1 stands by" fence_agent n1
lab join n3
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

note "a reload of corosync.conf reaches the forecasts without a request"
done_ lacks_link 2
reload_with '/ring0_addr/{p;s/ring0/ring2/}'
until_true "the new link has a forecast" has_link 2
reload_with '/ring2_addr/d; s/token: .*/token: 21000\nconsensus: 30000/; s/token_coefficient: .*/token_coefficient: 0/'
until_true "the removed link has none" lacks_link 2
until_true "the forecast has the new timeouts" notices_after 51000
equal "requests of the watcher, which would make Corosync spin" "${requests:?}" "$(watcher_requests)"
