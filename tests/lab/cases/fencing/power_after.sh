# shellcheck shell=bash disable=SC2154
# a node whose power was cut is switched on again, once
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
may_fence n3
set_for_now fence.after on
add_on after-a n3
first_event=$(last_event)
lab cut n3
until_true "n3 is off" node_is n3 off
lab join n3
until_true "n3 is up" node_is n3 up
until_true "all are up" all_up
before fence.proven-off 'node n3' -- incident.power-on 'node n3' device=bmc-n3
before incident.power-on 'node n3' device=bmc-n3 -- node.up 'node n3'
until_true "after-a runs elsewhere" runs after-a
differ "where it is" n3 "$(owner after-a)"
