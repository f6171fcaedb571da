# shellcheck shell=bash disable=SC2154
# a node is cut off, and what should end its VMs hangs: its watchdog resets the machine, and they start elsewhere
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 3 --create
# set: long
# limit: 2400
. "$lab_home/lib/isolation.sh"
may_fence n3
# A machine that is reset meanwhile never answers, and gives no error.
boot_of() { timeout 60 "$lab_home/lab" -d "$lab_dir" exec "$1" cat /proc/sys/kernel/random/boot_id; }
has_booted() { local now; now=$(boot_of n3) && [[ -n $now && $now != "$boot" ]]; }
for node in $(nodes); do done_ lab exec "$node" modprobe softdog; done
arm_nodes
has "that softdog is weak" 'Software Watchdog, 5 s .weak' "$(ctl node show n3)"
add_on watchdog n3

note "the process that holds the lease hangs, and n3 is cut off with its BMC"
boot=$(boot_of n3)
lab bmc n3 cut
lab exec n3 kill -STOP "$(lab exec n3 pgrep -x clusterd-beat)"
lab cut n3
count=$(ticks watchdog)
until_true "n3 has been reset" has_booted
until_true "the VM runs elsewhere" runs watchdog
differ "where it is" n3 "$(owner watchdog)"
until_true "it ticks there" ticked_on watchdog "$(owner watchdog)" "$count"
before self-fence.proven 'node n3' -- vm.runs-on 'vm watchdog' 'node~^n[12]$'
lab bmc n3 join
lab join n3
until_true "n3 is up" node_is n3 up

note "n3 has booted without the module, and is armed as soon as that is loaded"
advises_softdog() { [[ $(ctl node show n3) == *"/dev/watchdog: No such file"* ]]; }
done_ lab service n3 start watchdog
until_true "n3 says what it lacks" advises_softdog
done_ lab exec n3 modprobe softdog
until_true "all nodes hold a lease" armed

note "n3 is reset by its watchdog on request, and nobody misses it"
done_ ctl node drain n3
boot=$(boot_of n3)
first_event=$(last_event)
ctl validate system --reset n3 --yes n3 >"$scratch/reset.log" 2>&1 || true # a machine of the lab fails some check
until_true "that is over" happened power-test.reset 'node n3'
differ "the boot of n3" "$boot" "$(boot_of n3)"
equal "how often it was called lost" 0 "$(count_events node.lost 'node n3')"
done_ ctl node resume n3
