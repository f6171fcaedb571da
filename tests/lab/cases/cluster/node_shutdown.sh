# shellcheck shell=bash disable=SC2154
# node shutdown drains a node and powers it off; it is not missed, and takes VMs again after its boot
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 600
has_no_power() { ! is_on "$1"; }
said() { ctl "$@" 2>&1; }

add_on web n2
"$lab_home/lib/idle_guest.py" "$lab_dir" bound >"$scratch/bound.xml"
guests+=(bound)
done_ ctl vm add "$scratch/bound.xml" --set owners=n2
done_ ctl vm set bound stop_timeout=1s
until_true "bound ticks" ticked bound 0
done_ ctl settings set node.freeze_s 10
guest_boot=$(boot web)

note "a plan, a missing answer and an unmanaged VM change nothing"
plan=$(said node shutdown n2 --plan | tee /dev/stderr)
has "the plan" "web would migrate to" "$plan"
has "the plan" "bound cannot leave n2, and would be shut down" "$plan"
has "the plan" "the failure of another node can cost the quorum" "$plan"
refused 1 "--yes" ctl node shutdown n2 </dev/null
done_ ctl vm set bound managed=no
refused 1 "managed=no" ctl node shutdown n2 --yes
done_ ctl vm set bound managed=yes
equal "n2" up "$(node_of n2 'd["state_text"]')"

note "the node leaves, and its absence is no incident"
has "the answer" "n2 has left the cluster to power off" "$(said node shutdown n2 --yes)"
until_true "n2 has no power" has_no_power n2
differ "the node of web" n2 "$(owner web)"
equal "the boot of web" "$guest_boot" "$(boot web)"
until_true "its grace is over" node_is n2 lost
ctl status || true
equal "n2" "shut down" "$(node_of n2 'd["state_text"]')"
equal "incidents" 0 "$(ctl incident list --json | field 'len(d)')"
equal "events about a loss" 0 "$(count_events node.lost)"
refused 1 "remaining voters would have no quorum" ctl node shutdown n3 --plan
refused 1 "n2 is not up" ctl node shutdown n2 --yes

note "after its boot it takes VMs again"
lab start n2
until_true "n2 is up" node_is n2 up
equal "n2" "False False" "$(node_of n2 '"%s %s" % (d["drained"], d["shut_down"])')"
until_true "bound runs again" runs_on bound n2
ticks_on web
