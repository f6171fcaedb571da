# shellcheck shell=bash disable=SC2154
# cards use the names of networks, and follow them to another switch or VLAN, also in a running guest
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 400
mac=52:54:00:aa:00:01
live() { lab exec "$(owner "$1")" virsh dumpxml "$1"; }
cards() { ctl vm nic list "$1" --json | field '" ".join("%s/%s/%d" % (c["net"], c["source"], c["vlan"]) for c in d)'; }
unfinished() { { ctl status --json || true; } | field '"; ".join(p["reason"] for p in d["unfinished_networks"])'; }
has_bridges() { [[ $(ctl node list --json | field 'all("br7" in n["facts"]["bridges"] for n in d)') == true ]]; }
add_stopped() { # NAME OPTION...
	guests+=("$1")
	lab guest "$1" 128 >"$scratch/$1.xml"
	done_ ctl vm add "$scratch/$1.xml" --stopped "${@:2}"
}

for node in $(nodes); do
	# shellcheck disable=SC2016 # the inner shell expands it
	lab exec "$node" sh -ec 'for bridge in br8 br6 br7; do ip link add $bridge up type bridge; done'
done
until_true "all nodes have the bridges" has_bridges

note "networks, and wrong input"
refused 1 "has none" ctl network add office
done_ ctl switch add six --bridge br6
done_ ctl network add office
done_ ctl switch add seven --bridge br7
refused 1 "several switches" ctl network add dmz --vlan 20
equal "the wrong field" --vlan "$({ ctl network add dmz --switch six --vlan 4095 --json || true; } | field 'd["error"]["field"]')"
done_ ctl network add dmz --switch six --vlan 20 --no-proof --plan
refused 3 "no network 'dmz'" ctl network show dmz
done_ ctl network add dmz --switch six --vlan 20 --no-proof
has "the list" "dmz  *six  *20  *0" "$(ctl network list)"

note "cards by name"
add_stopped web1
add_stopped db1 --nic net=dmz
done_ ctl vm start web1
done_ ctl vm nic add web1 net=office --mac $mac
has "the running card" "$mac=office/br6/0" "$(live web1)"
has "vm show" "net office" "$(ctl vm show web1)"
has "network show" "VMs  *db1" "$(ctl network show dmz)"
refused 1 "used by db1" ctl network remove dmz
refused 1 "no node could run web1 in that VLAN" ctl network set office vlan=50
has "the plan" "br6 does not filter VLANs on n1" "$(ctl network add more --switch six --vlan 50 --plan 2>&1)"
refused 1 "write net=office" ctl vm nic add web1 network=office
ctl vm dumpxml db1 >"$scratch/old.xml"

note "a change reaches the running guest"
has "the plan" "would move.*web1" "$(ctl network set office switch=seven --plan 2>&1)"
equal "the card after the plan" office/br6/0 "$(cards web1)"
done_ ctl network set office switch=seven
has "the running card" "source bridge='br7'" "$(live web1)"
has "its name" "$mac=office/br7/0" "$(live web1)"
equal "what is pending" false "$(vm_of web1 'd["pending_restart"]')"

note "a card that leaves its network at the next start does not follow it"
done_ ctl vm nic set web1 $mac net=dmz --next-start
has "the plan" "web1 would stay behind.*waits for its restart" "$(ctl network set office switch=six --plan 2>&1)"
done_ ctl vm nic set web1 $mac net=office --next-start

note "a saved VM stays behind until the command is repeated"
done_ ctl vm snapshot add web1 before --memory
done_ ctl cluster stop --guests save --yes
has "the plan" "web1 would stay behind, because its memory is saved" "$(ctl network set office switch=six --plan 2>&1)"
refused 1 "cards of web1 are still" ctl network set office switch=six
has "the status" "clusterctl network set office" "$(ctl status 2>&1 || true)"
refused 1 "cards of web1 are still there" ctl network add next --switch seven
equal "the card that is behind" office/br7/0 "$(cards web1)"
done_ ctl cluster start
until_true "it runs again" runs web1
done_ ctl network set office
equal "the card" office/br6/0 "$(cards web1)"
equal "the warning" "" "$(unfinished)"
done_ ctl network add next --switch seven

note "a revert with memory restores the former card, which then follows"
refused 1 "inside the network next.*--cold" ctl vm snapshot revert web1 before --stop --yes
done_ ctl vm snapshot revert web1 before --stop --cold --plan
done_ ctl network remove next
has "the answer" "network set office" "$(ctl vm snapshot revert web1 before --stop --yes 2>&1)"
has "the running card" "source bridge='br7'" "$(live web1)"
done_ ctl network set office
has "the running card" "source bridge='br6'" "$(live web1)"
done_ ctl vm snapshot remove web1 before
done_ ctl network set office switch=seven

note "a revert puts a card back on a bridge that is no switch"
add_stopped apart --nic bridge=br8
done_ ctl vm snapshot add apart isolated
done_ ctl vm nic set apart net=office
done_ ctl vm snapshot revert apart isolated --yes
equal "the card" /br8/0 "$(cards apart)"

note "a card with libvirt's own tag is on no network"
echo "s|<source bridge=.br8./>|<source bridge='br7'/><vlan><tag id='9'/></vlan>|" >"$scratch/own.sed"
done_ lab exec n1 env EDITOR="sed -i -f $scratch/own.sed" TMPDIR="$scratch" "$LAB_BUILD/clusterctl/clusterctl" vm edit apart
equal "the card" /br7/0 "$(cards apart)"

note "a spec, a clone and an old definition"
done_ ctl network add next --switch six
echo "{\"spec\": {\"nics\": [{\"mac\": \"$mac\", \"net\": \"next\"}]}}" >"$scratch/spec.json"
done_ ctl vm apply web1 "$scratch/spec.json"
has "the running card" "$mac=next/br6/0" "$(live web1)"
ctl vm spec web1 >"$scratch/spec.json"
equal "the changes of its own spec" "[]" "$(ctl vm apply web1 "$scratch/spec.json" --json | field 'd["changes"]')"
done_ ctl network set dmz vlan=30
equal "the stopped VM's card" dmz/br6/30 "$(cards db1)"
guests+=(db2 db3 old)
mkdir "$scratch/data" "$scratch/store"
done_ ctl volume add data "dir:$scratch/data" --declared-shared
done_ ctl vm clone db1 db2 --stopped --volume data --net office
equal "the clone's card" office/br7/0 "$(cards db2)"
done_ ctl vm remove db1
has "the answer" "follows its network dmz" "$(ctl vm add "$scratch/old.xml" --stopped 2>&1)"
equal "the old definition's card" dmz/br6/30 "$(cards db1)"

note "a backup from before a change, and a port group of VMware"
done_ ctl volume add store "dir:$scratch/store" --declared-shared --for backups
done_ ctl vm backup now db2
done_ ctl switch add eight --bridge br8
done_ ctl network set office switch=eight
done_ ctl vm backup restore db2 --as db3
equal "the restored card" office/br8/0 "$(cards db3)"
qemu-img create -q -f vmdk "$scratch/old.vmdk" 8M
printf '%s = "%s"\n' displayName old memSize 64 scsi0.present TRUE scsi0:0.present TRUE scsi0:0.fileName old.vmdk \
	ethernet0.present TRUE ethernet0.networkName dmz >"$scratch/old.vmx"
done_ ctl vm import "$scratch/old.vmx" --volume data --bus virtio --stopped
equal "the imported card" dmz/br6/30 "$(cards old)"
equal "changes from outside" 0 "$(count_events vm.changed-outside,vm.change-adopted)"
