# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# The steps of the cases in which the second site stays at a release, which has the feature level $far_level.
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/sites.sh"
name=stepper
new=$LAB_BUILD
LAB_BUILD=$(sed -n 's/^LAB_BUILD=//p' "$lab_dir/settings")

switch_sites() { # FROM TO
	local boots last
	boots=$($2 step_boots)
	done_ "$1" ctl replica switch $name
	$1 steps_catch_up
	last=$($1 last_step)
	$2 boots_between "$boots" "$last" $((last + 1))
	done_ "$2" ctl replica sync $name
	$1 has_ballast "$($1 newest_point)"
}

for node in n1 n2; do
	lab exec $node mount --bind "$new" "$LAB_BUILD"
	lab service $node restart clusterd
	until_true "all are up" all_up
done
done_ ctl cluster upgrade --yes
equal "the level of the far site" "$far_level" "$(far ctl status --json | field 'd["cluster"]["feature_level"]')"

pair_sites
add_heavy_stepping
done_ ctl vm start $name
steps_on
done_ ctl replica add $name --to "$peer"
done_ ctl replica sync $name
refused 1 "replica switch" far ctl replica failover $name --yes $name

note "to the release"
switch_sites near far
refused 1 "replica switch" near ctl replica failover $name --yes $name

note "from the release"
switch_sites far near
far case_end
