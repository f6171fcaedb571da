# shellcheck shell=bash disable=SC2154
# two nodes: each failure ends as clusterctl survives has forecast, with BMCs and without
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 2
# set: long
# limit: 1200
. "$lab_home/lib/survives.sh"
allow_failures
add_idle one n1
add_idle two n2
cause link/0 'goes-on 0 1'
bring_to two n2
cause fence/bmc-n2 'goes-on 0 0'
cause power/n2 'stops 1 0'
has "the remedy" 'fence add PDU' "$(remedy_of power/n2)"
bring_to two n2
cause node/n1 'goes-on 0 1'

note "without fence devices only one node votes"
bring_to one n1
done_ ctl fence remove bmc-n1
done_ ctl fence remove bmc-n2
cause node/n2 'goes-on 1 0'
cause node/n1 'stops 1 0'
