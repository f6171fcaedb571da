# shellcheck shell=bash disable=SC2154
# a node died with its power device: somebody vouches for that, and its VMs start elsewhere
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 600
may_fence n3
not_running_anywhere() { no_qemu n1 word && no_qemu n2 word; }
told() { ctl incident show --json | field "$1"; }

add_on word n3
refused 1 'so it is alive' ctl node confirm-dead n3 --yes n3-is-off
first_event=$(last_event)
lab bmc n3 cut
lab kill n3
until_true "n3 is lost" node_is n3 lost
until_true "a fencing has failed" happened fence.no-proof 'node n3'
always 20 "it is not restarted without proof" not_running_anywhere
equal "how the incident stands" "open, n3" "$(told 'd["end"] + ", " + d["name"]')"
refused 2 "must be followed by 'n3-is-off'" ctl node confirm-dead n3 --yes n2-is-off
refused 1 'to confirm without a prompt' ctl node confirm-dead n3 </dev/null

count=$(ticks word)
done_ ctl node confirm-dead n3 --yes n3-is-off
until_true "n3 is off" node_is n3 off
until_true "the VM runs" runs word
until_true "it ticks" ticked word "$count"
before fence.confirmed-by 'node n3' -- vm.runs-on 'vm word'
until_true "the incident is over" test "$(told 'd["over"]')" == true
story=$(ctl incident show)
note "$story"
has "what was tried" 'power-off attempt through bmc-n3' "$story"
has "what was the proof" "confirmation by an administrator.*proof" "$story"
has "where the VM runs" 'word +running on n[12] at \+' "$story"
has "the time of the loss" 'lost +[-0-9]+ [0-9:]+ [-+][0-9]{4} ' "$story"
equal "how long the VM was down, by the records" true \
	"$(told 'd["vms"][0]["up_ms"] >= d["vms"][0]["free_ms"] > d["tries"][0]["first_ms"] > 0')"
lab bmc n3 join
lab start n3
until_true "n3 is up" node_is n3 up
