# shellcheck shell=bash disable=SC2154
# a node is drained: each VM leaves it in its own way, or stays; near the deadline with a longer pause
# SPDX-License-Identifier: GPL-2.0-or-later
# set: core
# always: ci
# limit: 840
declare -A first_boot
names="drain-live drain-quick drain-stop drain-leave"

# The speed of a migration can be measured only with enough memory. The slowest link must outrun the guest.
guest_mib=256 guest_options="tick.dirty_mb_s=1 tick.wss_mb=96" add_on drain-live n1 --set drain=live
for name in drain-quick drain-stop drain-leave; do add_on $name n1 --set drain=${name#drain-}; done
for name in $names; do first_boot[$name]=$(boot $name); done
refused 1 "did you mean 'leave'" ctl vm set drain-live drain=laeve

note "how fast memory goes from n1 is learned from the first that leave it"
# A copy that ends before its first report of progress teaches no speed, so n1 gets a link of 1 Gbit/s.
done_ lab exec n1 tc qdisc add dev eth0 root tbf rate 1gbit burst 1mb latency 50ms
for node in n2 n3 n1; do
	done_ ctl vm migrate drain-live $node
done
done_ ctl vm migrate drain-live n3
done_ ctl vm migrate drain-live n1
done_ lab exec n1 tc qdisc delete dev eth0 root
plan=$(ctl node drain n1 --plan)
note "${plan//$'\n'/ | }"
has "the plan" 'drain-live +move +n1 +n[23] +[0-9.]+ s ' "$plan"
has "the plan" 'drain-quick +quick ' "$plan"
has "the plan" 'drain-stop +stop ' "$plan"
has "the plan" 'takes about .*not counting' "$plan"
has "the plan" 'drain=leave: drain-leave' "$plan"
has "the plan for its shutdown" 'drain-leave +stop' "$(ctl node drain n1 --plan --shutdown)"
done_ ctl vm set drain-quick owners=n1
has "the plan for a shutdown that stops a VM" '1 VM cannot leave, and is stopped' \
	"$(ctl node drain n1 --plan --shutdown || true)"
done_ ctl vm set drain-quick owners=

said=$(ctl node drain n1 2>&1)
note "${said//$'\n'/ | }"
has "what is said before" '^drain-leave stays on n1 because it has drain=leave' "$said"
has "what is said at the end" 'n1 is empty except for drain-leave' "$said"
until_true "drain-stop runs again" runs drain-stop
for name in drain-live drain-quick drain-stop; do
	differ "where $name is, and n1" n1 "$(owner $name)"
	equal "processes of $name on n1" "" "$(qemu_pids n1 $name)"
	ticks_on $name
done
for name in drain-live drain-quick drain-leave; do
	equal "the boot of $name" "${first_boot[$name]}" "$(boot $name)"
done
until_true "drain-stop was started anew" other_boot drain-stop "${first_boot[drain-stop]}"
equal "where drain-leave is" n1 "$(owner drain-leave)"
happened vm.migrates-live 'vm drain-live' from=n1 by:vm.by-drain,node=n1 || fail "drain-live did not go live"
happened vm.migrates-quick 'vm drain-quick' from=n1 by:vm.by-drain,node=n1 || fail "drain-quick was not saved"

note "they come back as they went"
done_ ctl node resume n1 --failback
until_true "drain-live is back" runs_on drain-live n1
until_true "drain-quick is back" runs_on drain-quick n1
# drain-stop comes back, too, and cannot be stopped on its way.
until_true "no operation is in progress" nothing_under_way
equal "quick migrations" 2 "$(count_events vm.migrates-quick 'vm drain-quick')"
equal "quick migrations that did not end well" 0 \
	"$(count_events vm.migration-failed,vm.migration-cancelled 'vm drain-quick' kind=quick)"
equal "the boot of drain-quick" "${first_boot[drain-quick]}" "$(boot drain-quick)"
for name in $names; do done_ ctl vm stop $name --force; done

note "one that changes its memory faster than it is carried away: it is paused for that, but not before it has to"
# The guest writes five times as fast as it is copied. Its working set needs a pause of 2.7 s: far more than its own
# limit, and far less than the 30 s that a drain allows in its last third. A try in vain takes about 15 s, and
# must be shorter than that third, or the next one goes by a file.
guest_mib=256 guest_options="tick.dirty_mb_s=150 tick.wss_mb=64" add_on drain-busy n1
done_ ctl vm set drain-busy downtime=100ms
set_for_now migration.max_slowdown_percent 0
set_for_now migration.bandwidth_mib_s 28
one_boot=$(boot drain-busy)
done_ ctl node drain n1 --deadline 120s --no-wait
# The time is known only while a migration is queued or under way.
tells_how_far() {
	[[ $(ctl node show n1 | tee /dev/stderr) == *'1 of 1 VMs still has to be moved, which will take about'* ]]
}
until_true "it is said how far it is" tells_how_far
limit_s=240 until_true "it has left n1" no_qemu n1 drain-busy
ticks_on drain-busy
equal "its boot" "$one_boot" "$(boot drain-busy)"
equal "quick migrations where a pause would have done" 0 "$(count_events vm.migrates-quick 'vm drain-busy')"
# The agent's reason is no message.
happened vm.migration-failed 'vm drain-busy' kind=live 'why~(more|longer) than downtime. allows' ||
	fail "it went without a longer pause"
until_true "the drain is over" happened vm.drained 'node n1' node=n1
done_ ctl node resume n1
