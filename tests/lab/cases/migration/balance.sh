# shellcheck shell=bash disable=SC2154,SC2016
# CPU load: a spike moves nothing, lasting overload moves one VM, and that VM does not come back
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 2
# set: core
# always: ci
# alone: its guests keep the CPUs busy
# limit: 900

. "$lab_home/lib/load.sh"

cpu_seconds() { ctl metrics | awk -v name="clusterd_vm_cpu_seconds_total{vm=\"$1\"}" '$1 == name { print int($2) }'; }

prepare_balancer
place_on n1 steady
place_on n1 rising

note "thresholds that contradict each other, also by a default"
refused 1 "lower balance.low_percent first" ctl settings set balance.high_percent 60
done_ ctl settings set balance.high_percent 90
done_ ctl settings set balance.low_percent 85
refused 1 "cannot be 80 while balance.low_percent is 85" ctl settings set balance.high_percent default
done_ ctl settings set balance.low_percent default
done_ ctl settings set balance.high_percent default

note "a spike"
await_boots
start_loop steady
# If the spike were in the only window that is known, it would count as a risk.
until_true "the steady load is reported" load_is vm steady cpu '>= 800'
pass_windows 1
give_cpus n1 2
done_ ctl settings set balance.mode automatic
used=$(cpu_seconds rising)
tell_guest rising 'while :; do :; done & sleep 4; kill $!'
pass_windows 2
(($(cpu_seconds rising) >= used + 3)) || fail "the spike was not measured"
equal "migrations after a spike" "" "$(causes)"

note "severe overload is relieved long before a window of the usual length is full"
done_ ctl settings set balance.window_s default
start_loop rising
until_true "a VM has left n1" runs_any_on n2
find_events vm.migrates-live
equal "migrations that name the overload" 1 "$(count_events vm.migrates-live by:vm.balance,why:balance.busy,node=n1)"

note "the VM does not come back, although n1 is now the better node"
done_ ctl settings set balance.window_s 5
until_true "the relief is recorded" relief_came
give_cpus n1 8
give_cpus n2 1
until_true "the balancer says why it stays" finding_is load.not-movable symptom:load.node-busy,node=n2
equal "all migrations" load "$(causes)"
for name in steady rising; do equal "boots of $name" 1 "$(boots $name)"; done
done_ ctl balance status
