# shellcheck shell=bash disable=SC2154
# 32 nodes join; one dies, then the leader, then a rack; the switch flaps; all get the next version
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 32 --create --token 3000 --no-realtime
# set: long
# limit: 3600
limit_s=600
rack_size=8
homes=(n1 n2 n12 n25 n26 n28 n30 n32)
via=n20
status_of() { (ctl status --json || true) | field "$1"; }
leader() { status_of 'd["standing"]["leader_name"]'; }
is_possible() { [[ $(status_of 'd["cluster"]["feature_possible"]') == "$1" ]]; }
vms_where() { ctl vm list --json | field "' '.join(v['name'] for v in d if $1)"; }
all_run() { [[ $(vms_where 'v["state"] == "running"') == "${guests[*]}" ]]; }
rack_of() { echo "rack$(((${1#n} - 1) / rack_size + 1))"; }

# A rack must not take the majority with it.
votes_are_spread() {
	[[ $(ctl node list --json | field '(lambda racks: len(racks) == 5 and max(map(racks.count, racks)) <= 2)(
		[n["failure_domain"] for n in d if n["voter"]])') == true ]]
}

timed() { # WHAT COMMAND...
	local begun=$SECONDS
	"${@:2}"
	note "figure: $1: $((SECONDS - begun)) s"
}

# A guest boots again only when its node has died.
declare -A boots_due
check_guests() {
	local name
	until_true "all VMs run" all_run
	for name in "${guests[@]}"; do
		until_true "$name ticks" ticked "$name" "$(ticks "$name")"
		equal "boots of $name" "${boots_due[$name]}" "$(boots "$name")"
	done
}

on_each() { # VERB NODE...
	local node pids=()
	for node in "${@:2}"; do
		lab "$1" "$node" &
		pids+=($!)
	done
	for node in "${pids[@]}"; do wait "$node"; done
}

die() { # NODE...
	local name victims
	victims=$(vms_where "v['owner_name'] in '$*'.split()")
	differ "the VMs on $*" "" "$victims"
	for name in $victims; do
		boots_due[$name]=$((${boots_due[$name]} + 1))
	done
	may_fence "$@"
	on_each kill "$@"
	until_true "$victims run elsewhere" have_left "$@"
}
have_left() { [[ $(vms_where "v['state'] == 'running' and v['owner_name'] not in '$*'.split()") == "${guests[*]}" ]]; }

come_back() { # NODE...
	on_each start "$@"
	until_true "all are up" all_up
}

# The next outage begins as soon as there is a quorum, whoever is still missing.
flap() {
	for _ in 1 2 3; do
		lab switch stop
		until_true "$via is alone" closed_on $via
		lab switch start
		until_true "$via has a quorum" open_on $via
	done
	until_true "all are up" all_up
}

upgrade() {
	local node level
	level=$(status_of 'd["cluster"]["feature_level"]')
	for node in $(nodes); do
		lab exec "$node" touch /etc/lab/clusterd.next
		lab service "$node" restart clusterd
		until_true "$node takes part" open_on "$node"
	done
	until_true "all know the next level" is_possible $((level + 1))
	done_ ctl cluster upgrade --yes
	equal "the level" $((level + 1)) "$(status_of 'd["cluster"]["feature_level"]')"
}

equal "different files corosync.conf" 1 "$(cksum "$lab_dir"/nodes/*/etc/corosync/corosync.conf | cut -d ' ' -f 1 | sort -u | wc -l)"
for node in $(nodes); do
	done_ ctl node set "$node" domain="$(rack_of "$node")"
done
until_true "no rack has most votes" votes_are_spread
for node in "${homes[@]}"; do
	guests+=("idle-$node")
	boots_due[idle-$node]=1
	/usr/bin/python3 "$lab_home/lib/idle_guest.py" "$lab_dir" "idle-$node" >"$scratch/guest.xml"
	done_ ctl vm add - --stopped <"$scratch/guest.xml"
	done_ ctl vm set "idle-$node" prefer="$node"
	done_ ctl vm start "idle-$node"
done
check_guests

timed "a node dies" die n12
check_guests
timed "it comes back" come_back n12

old_leader=$(leader)
[[ $(owner idle-n1) == "$old_leader" ]] || done_ ctl vm migrate idle-n1 "$old_leader" --live
timed "the leader dies" die "$old_leader"
differ "the leader" "$old_leader" "$(leader)"
check_guests
come_back "$old_leader"
until_true "no rack has most votes" votes_are_spread

timed "a rack dies" die n{25..32}
check_guests
timed "it comes back" come_back n{25..32}

fencings=$(count_events fence.begun)
timed "the switch flaps" flap
check_guests
timed "all get the next version" upgrade
check_guests
equal "fencings" "$fencings" "$(count_events fence.begun)"
