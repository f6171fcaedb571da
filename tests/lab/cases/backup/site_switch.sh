# shellcheck shell=bash disable=SC2154
# a switch is killed again and again, typed twice at once, and cut off after the hand-over: the VM runs once and loses nothing
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 1 --far 1
# set: long
# limit: 900
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/sites.sh"
name=stepper

# Each try lives a second longer than the one before.
switch_with_deaths() {
	local seconds=0 status=1
	while ((status)); do
		status=0
		lab exec "$via" timeout -s KILL $((++seconds)) "$LAB_BUILD/clusterctl/clusterctl" replica switch $name || status=$?
		note "after $seconds s: exit $status, $(vm_of $name 'd["site"]["state"]')"
		((status == 0 || status == 137)) || fail "the switch has ended with $status"
	done
}

has_moved() { # FROM TO BOOTS
	local last
	$1 steps_catch_up
	last=$($1 last_step)
	$2 boots_between "$3" "$last" $((last + 1))
	$1 site_is away || fail "it has not left the $1 site"
	equal "its last step at the $1 site" "$last" "$($1 last_step)"
}

standby_is_current() { [[ $(ctl replica list --json | field '[(c["standby"] or {}).get("point") == c["points"][-1]["point"]
	for c in d["copies"]]') == "[True]" ]]; }

pair_sites
add_heavy_stepping
done_ ctl vm set $name ha=no backup_keep=5 priority=high on_hang=none max_cpu_wait=95% max_memory_wait=92%
done_ ctl vm start $name
steps_on
done_ ctl replica add $name --to "$peer" --every 1h
done_ ctl replica sync $name
until_true "the standby disks show the newest point" far standby_is_current
done_ ctl replica list
done_ far ctl replica list $name
done_ ctl replica switch $name --plan

note "a switch that is killed"
switch_with_deaths
has_moved near far 0
limits='d["max_cpu_wait"], d["max_memory_wait"]'
equal "its limits at the far site" "(95, 92)" "$(far vm_of $name "$limits")"
equal "what the near site warns of" "" "$(vm_of $name 'd["site"]["problem"]')"

note "the line is cut after the hand-over"
done_ far ctl vm set $name ha=yes backup_keep= on_hang= max_cpu_wait=default
boots=$(step_boots)
/usr/bin/python3 -IS -c 'import fcntl, os, sys, time
with open(sys.argv[1], "w") as lock:
    fcntl.lockf(lock, fcntl.LOCK_EX)
    open(sys.argv[2], "w").close()
    while os.path.exists(sys.argv[2]):
        time.sleep(0.1)' "$vault/$name-$uuid/.lock-takeover" "$scratch/held" &
until_true "the near site is held up" test -e "$scratch/held"
far ctl replica switch $name >"$scratch/first" 2>&1 &
first=$!
far ctl replica switch $name >"$scratch/second" 2>&1 &
second=$!
until_true "it is handed over" far site_is away
refused 1 "about to start" far ctl replica stay $name
lab line cut
refused 1 "--force" far ctl replica stay $name
rm "$scratch/held"
lab line join
wait $first || fail "one switch: $(<"$scratch/first")"
wait $second || fail "the other switch: $(<"$scratch/second")"
note "$(<"$scratch/first")" "$(<"$scratch/second")"
has_moved far near "$boots"
equal "its settings, of which the far site has cleared three" "(False, False, 'tell', 'high')" \
	"$(vm_of $name 'd["no_ha"], d["backup"]["keep"] == "5", d["on_hang"], d["priority"]')"
equal "its limits, of which the far site has cleared one" "(0, 92)" "$(vm_of $name "$limits")"
! grep "was not set" "$scratch/first" "$scratch/second" || fail "a setting was refused"

note "a VM that is off stays off"
done_ ctl vm stop $name
done_ ctl replica switch $name
equal "its state at the far site" stopped "$(far vm_of $name 'd["wanted"]')"
boots=$(far step_boots)
done_ far ctl vm start $name
has_moved near far "$boots"

note "a VM that fails to start goes back without waiting for all tries"
done_ far ctl vm stop $name
far lab exec n1 sh -c 'printf "#!/bin/sh\n[ \$2 != prepare ]\n" >/etc/libvirt/hooks/qemu.d/0-refuse
	chmod +x /etc/libvirt/hooks/qemu.d/0-refuse'
refused 1 "" far ctl vm start $name
boots=$(step_boots)
done_ far ctl replica switch $name
equal "VMs that the far site has given up trying" 0 "$(far count_events vm.given-up)"
has_moved far near "$boots"
far case_end
