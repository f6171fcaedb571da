# shellcheck shell=bash disable=SC2154
# no word from the power device: nothing is restarted, and that is said
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
may_fence n3
not_running_anywhere() { no_qemu n1 dead-bmc && no_qemu n2 dead-bmc; }
is_protected() { [[ $(vm_of dead-bmc 'd["protected"]["ok"]') == "$1" ]]; }
add_on dead-bmc n3

note "the cluster finds a dead BMC by itself, and trusts it again when it answers"
set_for_now fence.check_s 2
done_ ctl fence test bmc-n3
until_true "the VM is protected" is_protected true
lab bmc n3 cut
until_true "the VM is not protected" is_protected false
has "status" 'bmc-n3.*clusterctl fence test' "$(ctl status | tr -s ' \n' ' ' || true)"
has "the list of devices" 'bmc-n3.*does not answer' "$(ctl fence list)"
lab bmc n3 join
until_true "the VM is protected again" is_protected true
done_ ctl settings set fence.check_s 20

note "the BMC is dead when its node dies"
first_event=$(last_event)
lab bmc n3 cut
lab kill n3
until_true "n3 is lost" node_is n3 lost
until_true "a fencing has failed" happened fence.no-proof 'node n3'
always 30 "it is not restarted without proof" not_running_anywhere
has "why it is down" '.' "$(ctl vm list | grep dead-bmc)"
equal "its state" unknown "$(state dead-bmc)"
has "why n3 is lost" '.' "$(node_of n3 'd["reason"]')"
status=0
said=$(ctl status 2>&1) || status=$?
equal "what clusterctl status ends with" 2 "$status"
has "what it says of the VM" 'dead-bmc' "$said"
equal "proofs of death" 0 "$(count_events fence.proven-off)"

note "a node without the key says so at once, and that it is another reason"
lab exec n2 mv /etc/clusterd/secret.key /etc/clusterd/secret.away
refused 1 'on n2: The key file .* cannot be read' ctl_on n2 fence test bmc-n3
lab exec n2 mv /etc/clusterd/secret.away /etc/clusterd/secret.key
refused 1 '.' ctl_on n2 fence test bmc-n3
told=$(count_events fence.no-proof 'node n3')
(( told <= 4 )) || fail "that the device is silent was told $told times"

note "the device answers again"
count=$(ticks dead-bmc)
lab bmc n3 join
until_true "n3 is off, proven" node_is n3 off
until_true "the VM runs" runs dead-bmc
until_true "it ticks" ticked dead-bmc "$count"
before fence.no-proof 'node n3' -- fence.proven-off 'node n3'
before fence.proven-off 'node n3' -- vm.runs-on 'vm dead-bmc'
lab start n3
until_true "n3 is up" node_is n3 up
