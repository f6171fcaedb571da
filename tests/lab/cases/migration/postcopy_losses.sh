# shellcheck shell=bash disable=SC2154
# a guest starts again, once, if its post-copy loses a QEMU, a node, or its stream for good
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
# limit: 1200
name=postcopy-losses
. "$lab_home/lib/postcopy.sh"
add_restless

note "the destination dies before the switch, which costs nothing"
one_boot=$(boot $name) to=n2
block_ports '{ 16509, 16514 }' drop
done_ ctl vm migrate $name n2 --no-wait
until_true "the post-copy is committed" detail_is $name vm.postcopy-runs
may_fence n2
lab kill n2
until_true "n2 is fenced" happened fence.proven-off 'node n2'
is_on n2 || lab start n2
limit_s=150 until_true "it stays" runs_on $name n1
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"

for side in from to; do
	switch_over
	note "QEMU dies on ${!side} ($side)"
	lab exec "${!side}" bash -c "kill -KILL $(qemu_pids "${!side}" $name)"
	starts_again
done

note "the stream stays cut"
set_for_now migration.postcopy_stall_s 15
switch_over
cut_stream
starts_again
mend_stream

for side in from to; do
	switch_over
	note "${!side} loses its power ($side)"
	# shellcheck disable=SC2034
	via=$(others "${!side}" | tail -n 1)
	may_fence "${!side}"
	lab kill "${!side}"
	starts_again
	is_on "${!side}" || lab start "${!side}"
done
until_true "all are up" all_up
