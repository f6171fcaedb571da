# shellcheck shell=bash disable=SC2154
# a cluster of the last release gets this version, node by node, while guests run; its restore points still open
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh --create
# build: last
# limit: 700
. "$lab_home/lib/upgrade.sh"
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"

back_up() {
	steps_on
	done_ ctl vm backup now stepper
	until_true "the backup has left nothing behind" is_tidy stepper
}

equal "the level" 3 "$(level)"
add_on staying n2 --set priority=high
add_on moving n3
one_boot=$(boot staying)

note "the release makes two restore points"
add_vault
add_stepping stepper
done_ ctl vm start stepper
back_up
back_up
old_point=$(last_point stepper)
old_step=$(step_in "$old_point")
points=$(ctl vm backup list stepper --json)

for node in n1 n2 n3; do
	install_on $node
	moves_live moving $node
done
raise_level
moves_live moving n1

note "this version reads the points of the release, and builds on them"
done_ told_alike "$points" "$(ctl vm backup list stepper --json)"
back_up
differ "how the disk was copied" full "$(kind_in "$(last_point stepper)" vda)"
done_ ctl vm backup verify stepper --sums
equal "the step in the release's point" "$old_step" "$(step_in "$old_point")"
check_by_boot stepper
ticks_on staying
equal "the boot of staying" "$one_boot" "$(boot staying)"
