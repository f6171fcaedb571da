# shellcheck shell=bash disable=SC2154
# a node is cut off, and nobody can cut its power: it ends its VMs itself, and then they start elsewhere
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 480
. "$lab_home/lib/isolation.sh"
may_fence n3
daemon_is_gone() { node_is n3 daemon-down; }
arm_nodes
watchdog_is_open n3 || fail "n3's watchdog is not open"
has "what node show says" 'self-fence *armed' "$(ctl node show n3)"
add_on self-fence n3

note "its daemon is gone for longer than a lease, and who holds that and feeds the watchdog begin anew"
lab exec n3 touch /run/lab/clusterd.stopped
lab service n3 kill clusterd
until_true "n3 has no daemon" daemon_is_gone
lab exec n3 kill -KILL "$(lab exec n3 pgrep -x clusterd-beat)"
lab service n3 kill watchdog
count=$(ticks self-fence)
until_true "its guest runs on for longer than its lease" ticked self-fence "$count" 120
lab service n3 start clusterd
until_true "n3 is up" node_is n3 up
until_true "all nodes hold a lease" armed
equal "boots of the guest" 1 "$(boots self-fence)"

note "n3 is cut off, and its BMC is dead"
n3_ends_its_guest self-fence
not_reset n3

note "n3 is back"
n3_is_back
until_true "all nodes hold a lease" armed
disarm_nodes
