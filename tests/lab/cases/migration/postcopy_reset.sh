# shellcheck shell=bash disable=SC2154
# a post-copy goes on after its stream was reset, twice; the next QEMU has no second monitor
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 600
name=postcopy-reset
. "$lab_home/lib/postcopy.sh"
add_restless
switch_over
reset_stream
reset_stream
arrives
equal "losses" 0 "$(count_events vm.postcopy-lost)"

done_ ctl vm migrate $name "$from" --quick
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
equal "options of its last arrival" "" "$(lab exec "$from" virsh dumpxml $name | sed -n '/qemu:commandline/p')"
equal "links to its folder" "" "$(lab exec $to find /run/libvirt -maxdepth 1 -name 'clusterd-*')"
