# shellcheck shell=bash disable=SC2154
# the fence devices of two nodes are swapped: a lost node's guest starts elsewhere only when both are off
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 5
# limit: 540
may_fence n4 n5
parameters_of() {
	ctl fence list --json | field \
		'" ".join(p["key"] + "=" + p["value"] for f in d if f["name"] == "bmc-'"$1"'" for p in f["params"])'
}
add_device() { # NODE PARAMETERS...
	ctl fence add "bmc-$1" fence_ipmilan --node "$1" --secret-stdin "${@:2}" <<<"password=test"
}
add_on swapped n4
of_n4=$(parameters_of n4)
of_n5=$(parameters_of n5)
done_ ctl fence remove bmc-n4
done_ ctl fence remove bmc-n5
# shellcheck disable=SC2086
done_ add_device n4 $of_n5
# shellcheck disable=SC2086
done_ add_device n5 $of_n4
count=$(ticks swapped)
first_event=$(last_event)

note "n4 is cut off, and n5 loses its power instead"
lab cut n4
until_true "n5 has no power" eval '! is_on n5'
until_true "n4 is off" node_is n4 off
equal "whether n4 has power" false "$(is_on n4 && echo true || echo false)"
until_true "the guest runs elsewhere" runs swapped
until_true "it ticks there" ticked_on swapped "$(owner swapped)" "$count"
before fence.no-proof 'node n4' why:fence.cut-other,node=n5 -- fence.proven-off 'node n5'
before fence.proven-off 'node n5' -- fence.proven-off 'node n4'
before fence.proven-off 'node n4' -- vm.runs-on 'vm swapped'

note "the devices are put right"
lab join n4
lab start n4
lab start n5
until_true "n4 is up" node_is n4 up
until_true "n5 is up" node_is n5 up
done_ ctl fence remove bmc-n4
done_ ctl fence remove bmc-n5
# shellcheck disable=SC2086
done_ add_device n4 $of_n4
# shellcheck disable=SC2086
done_ add_device n5 $of_n5
