# shellcheck shell=bash disable=SC2154
# a VM has a replica in a second cluster, is tested there, switched there and back, and fails over in both directions
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 2 --far 2
# limit: 1200
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/sites.sh"
name=stepper

status_json() { ctl status --json || (($? <= 2)); }
warns() { status_json | has_message 'd["health"]["problems"]' text "$@"; } # QUERY...
has_no_warning() { status_json | field 'd["site_problems"]' | tee /dev/stderr | grep -xF '[]' >/dev/null; }

# The newest point at the second site shows a step from LOW on.
has_true_point() { # FROM TO LOW
	local point
	point=$($2 newest_point)
	$1 steps_catch_up
	$2 point_is_between "$point" "$3" "$($1 last_step)"
	$2 has_ballast "$point"
}

refused_without_node() { # FROM TO
	local node
	for node in n1 n2; do done_ "$2" ctl node set $node placement=no; done
	refused 1 "cannot start: .*accepts no VMs" "$1" ctl replica switch $name
	equal "its state at the $1 site" running "$($1 vm_of $name 'd["state"]')"
	for node in n1 n2; do done_ "$2" ctl node set $node placement=yes; done
}

switch_sites() { # FROM TO asked|unasked: how the first point comes back
	local boots bytes last known
	boots=$($2 step_boots) bytes=$(line_bytes) known=$($2 step_in "$($2 newest_point)")
	done_ "$1" ctl replica switch $name
	$1 steps_catch_up
	last=$($1 last_step)
	$2 boots_between "$boots" "$last" $((last + 1))
	equal "its side at the $1 site" away "$($1 vm_of $name 'd["site"]["state"]')"
	refused 1 "replica" "$1" ctl vm start $name
	[[ $3 == unasked ]] || done_ "$2" ctl replica sync $name
	until_true "a point has come back" "$2" has_sent_since 0
	has_true_point "$2" "$1" "$last"
	bytes=$(($(line_bytes) - bytes))
	# A step writes 512 bytes, and each point rounds them up to whole clusters.
	((bytes < (2 << 20) + 1024 * ($($2 last_step) - known))) || fail "the switch to the $2 site has sent $bytes bytes"
	equal "its last step at the $1 site" "$last" "$($1 last_step)"
}

pair_sites
add_heavy_stepping
done_ ctl vm start $name
steps_on

note "points arrive by themselves"
low=$(last_step)
done_ ctl replica add $name --to "$peer" --every 1m
until_true "the first point has arrived" has_sent_since 0
has_true_point near far "$low"

note "the far site has something else with the name of a new point"
until_true "no point is being made" is_tidy $name
point=$(newest_point)
lab line cut
ctl replica sync $name >"$scratch/sync" 2>&1 &
syncing=$!
has_newer_point() { [[ $(newest_point) != "$point" ]]; }
until_true "the point is made" has_newer_point
namesake=$far_store/$(newest_point)
mkdir "$namesake"
lab line join
wait $syncing || fail "the sync has failed: $(<"$scratch/sync")"
rmdir "$namesake"
has_true_point near far "$low"

note "a test at the far site"
point=$(far newest_point)
step=$(far step_in "$point")
done_ far ctl replica test $name --point "${point#*/}"
far boots_between 0 "$step" "$step"
steps_on
done_ far ctl replica test-end $name

note "no failover while the source answers"
refused 1 "replica switch" far ctl replica failover $name --yes $name
far no_vm || fail "the far site has a VM"

note "a switch there and back"
refused_without_node near far
switch_sites near far unasked
refused_without_node far near
switch_sites far near asked

note "a failover while only the line is dead"
lab line cut
far fail_over
near steps_on
until_true "the near site warns" warns peer.may-run-vms "peer=$peer"
until_true "the far site warns" far warns site.unconfirmed vm=$name
points=$(far points_here)
lab line join
until_true "the near site knows that both run" warns site.both vm=$name
until_true "the far site knows that both run" far warns site.both vm=$name
until_true "no point is being made" is_tidy $name
done_ ctl vm backup now $name
near steps_on
far steps_on
equal "a point is to be sent" false "$(replica_of '["pending"]')"
equal "the points at the far site" "$points" "$(far points_here)"

note "the far one is the right one"
done_ near ctl vm stop $name --force
done_ far ctl replica protect $name
until_true "the near site has given it up" near site_is away
refused 1 "replica" near ctl vm start $name
low=$(far last_step)
done_ far ctl replica sync $name
has_true_point far near "$low"
until_true "the near site is content" near has_no_warning
until_true "the far site is content" far has_no_warning

note "its site dies, and comes back after the failover"
far kill_site
near fail_over
boots=$(far step_boots)
far boot_all
until_true "the far site has given it up" far site_is away
near steps_on
far steps_catch_up
equal "its boots at the far site" "$boots" "$(far step_boots)"
done_ near ctl replica protect $name
low=$(last_step)
done_ near ctl replica sync $name
has_true_point near far "$low"
far case_end

note "a restore of the removed VM names its replica"
until_true "no point is being made" is_tidy $name
done_ ctl vm backup now $name
done_ ctl vm stop $name --force
done_ ctl replica remove $name --force
done_ ctl vm remove $name
has "the answer" "its replication to $peer was not restored" "$(ctl vm backup restore $name 2>&1)"
