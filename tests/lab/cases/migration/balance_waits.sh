# shellcheck shell=bash disable=SC2154,SC2016
# a VM waits for a slow disk, and stays; it waits for a CPU beyond its limit, and its neighbour moves
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 2
# set: core
# alone: its guests keep the CPUs busy
# limit: 900

. "$lab_home/lib/load.sh"

need_programs qemu-storage-daemon:qemu-system-common mkfs.ext4:e2fsprogs
[[ -c /dev/fuse && -c /dev/loop-control ]] || skip "needs FUSE and loop devices"

make_slow_disk db
prepare_balancer
# No thread of QEMU waits for native I/O.
place_on n1 db "s|/disks/|/slow/|; s|cache='[a-z]*'|cache='none' io='native'|"
place_on n1 noisy
await_boots
done_ ctl settings set balance.high_percent 100
done_ ctl settings set balance.wait_percent 100
done_ ctl settings set balance.mode automatic

note "a slow disk"
tell_guest db 'dd if=/dev/vda of=/dev/null bs=4k iflag=direct & loop=$!'
until_true "db waits for its disk" load_is vm db io_wait '> 500'
until_true "its neighbour does not" load_is vm noisy io_wait '< 100'
has "vm show" 'waits for its disks [0-9.]+ % of the time' "$(ctl vm show db)"
has "the metrics" 'vm_disk_wait_seconds_total\{vm="db"\} [0-9.]*[1-9]' "$(ctl metrics)"
until_true "the balancer says that no move helps" finding_is load.slow-storage symptom:load.vm-disk,vm=db
until_true "so does an event" happened arbiter.unrelieved 'node n1'
done_ ctl balance status
stop_loop db

note "a wait for a CPU, which the cluster's limit allows"
crowd n1
start_loop db
start_loop noisy
until_true "db waits for a CPU" load_is vm db wait '> 400'
pass_windows 4
equal "migrations so far" "" "$(causes)"

note "its own limit does not"
refused 1 "from 1% to 100%" ctl vm set db balance=no max_cpu_wait=0%
done_ ctl vm set db balance=no max_cpu_wait=30%
has "vm show" 'max_cpu_wait +30 %' "$(ctl vm show db)"
until_true "its neighbour has left" runs_on noisy n2
until_true "db waits less" relief_came
equal "all migrations" wait "$(causes)"
done_ ctl balance status
