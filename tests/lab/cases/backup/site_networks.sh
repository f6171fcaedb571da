# shellcheck shell=bash disable=SC2154
# a replica's card gets the bridge and the VLAN that its network has at the other site, and its own again when it returns
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 1 --far 1
# set: more
# limit: 600
# The guest runs only where its network is untagged, because not every kernel filters VLANs.
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/sites.sh"
name=stepper

cards() { ctl vm nic list "$1" --json | field '" ".join("%s/%s/%d" % (c["net"], c["source"], c["vlan"]) for c in d)'; }
guests_on() { lab exec n1 ip -o link show master "$1" | wc -l; } # BRIDGE
has_bridge() { [[ $(node_of n1 "'$1' in d['facts']['bridges']") == true ]]; }
add_bridge() {
	done_ lab exec n1 ip link add "$1" up type bridge
	until_true "the node has $1" has_bridge "$1"
}

# A restore point of a VM that has not yet run at its site would start it, with its VLAN.
run_once() { # BRIDGE, GUESTS ON IT
	done_ ctl vm start $name
	steps_on
	equal "the guests on $1" "$2" "$(guests_on "$1")"
	done_ ctl vm stop $name --force
}

add_bridge br6
far add_bridge br7
pair_sites
add_heavy_stepping
done_ ctl switch add lan --bridge br6
done_ far ctl switch add guests --bridge br7
run_once br6 0
done_ ctl vm nic add $name bridge=br6 vlan=20
done_ ctl network add dmz --vlan 20

note "the name must be at both sites, and in the definition"
done_ far ctl network add dmz --vlan 120
refused 1 "has no bridge br6:" ctl replica add $name --to "$peer" --every 1h
done_ ctl vm nic set $name net=dmz
done_ far ctl network remove dmz
refused 1 "neither a network dmz nor a bridge br6: add that network there" ctl replica add $name --to "$peer" --every 1h
done_ far ctl network add dmz --vlan 120
done_ ctl replica add $name --to "$peer" --every 1h
done_ ctl replica sync $name

note "a switch there and back"
done_ ctl replica switch $name
equal "its card at the far site" dmz/br7/120 "$(far cards $name)"
done_ far ctl network set dmz vlan=none
far run_once br7 1
done_ far ctl replica switch $name
equal "its card at home" dmz/br6/20 "$(cards $name)"

note "a test and a failover take the network as it is at that time"
done_ ctl replica sync $name
done_ far ctl replica test $name
equal "the card of the test" dmz/br7/0 "$(far cards $name-test)"
done_ far ctl replica test-end $name
kill_site
done_ far ctl replica failover $name --yes $name
equal "its card after the failover" dmz/br7/0 "$(far cards $name)"
until_true "it runs" far runs $name
equal "the guests on br7" 1 "$(far guests_on br7)"
far case_end
boot_all
