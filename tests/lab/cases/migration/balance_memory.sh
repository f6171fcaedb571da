# shellcheck shell=bash disable=SC2154,SC2016
# a node is short of memory: its guests wait for their pages, one moves, and the waiting ends
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 2
# set: core
# alone: its guests keep the CPUs busy
# limit: 900

. "$lab_home/lib/load.sh"

make_cgroup
prepare_balancer
for name in one two; do guest_mib=192 place_on n1 $name "$pageable"; done
await_boots
enter_cgroup n1 one two
for name in one two; do
	tell_guest $name 'dd if=/dev/zero of=/dev/data bs=1M count=60'
done
for name in one two; do start_loop $name 'touch_pages /dev/data'; done
done_ ctl settings set balance.memory_wait_percent 2
done_ ctl settings set balance.mode recommend

note "n1 has memory for the data of one guest, but not of both"
until_true "its memory is limited" limit_memory n1 84M
until_true "n1 waits for memory" load_is node n1 memory_wait '> 20'
until_true "so does a guest" load_is vm one memory_wait '> 20'
has "the metrics" 'vm_memory_wait_seconds_total\{vm="one"\} [0-9.]*[1-9]' "$(ctl metrics)"
until_true "a migration is recommended" happened vm.advice 'node n1'
equal "migrations without permission" "" "$(causes)"

done_ ctl settings set balance.mode automatic
until_true "a VM has left n1" runs_any_on n2
until_true "n1 has enough memory" load_is node n1 memory_wait '< 10'
until_true "the relief is recorded" relief_came
equal "all migrations" memory "$(causes)"
for name in one two; do equal "boots of $name" 1 "$(boots $name)"; done
done_ ctl balance status
