# shellcheck shell=bash disable=SC2154
# work on the switch: nobody is fenced for it, and all is as it was afterwards
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 600
told() { ctl incident show --json | field "$1"; }

add_on calm n3
boot=$(boot calm)
done_ ctl disarm --for 10m --reason 'a new switch'
has "what status says" 'disarmed by .*, for a new switch' "$(ctl status || true)"
first_event=$(last_event)
lab cut n3
until_true "n3 is lost" node_is n3 lost
until_true "it is said why it is left alone" happened fence.held-disarmed 'node n3'
always 10 "n3 has its power" is_on n3
ticks_on calm
lab join n3
until_true "n3 is up" node_is n3 up
until_true "the VM is where it was" runs_on calm n3
equal "the guest's boot" "$boot" "$(boot calm)"
equal "power-offs" 0 "$(count_events fence.begun)"
equal "fence calls that were ended" 0 "$(count_events any text:fence.spared)"
equal "what came of the incident" "returned, true" "$(told 'd["end"] + ", " + str(d["over"]).lower()')"
done_ ctl arm
equal "whether the cluster is disarmed" None "$(ctl status --json | field 'd["cluster"]["disarm"]' || true)"
