# shellcheck shell=bash disable=SC2154
# a snapshot and a restore point need a bridge that is gone; a snapshot's files are gone; a saved VM has no node
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# The guest has no system, so that it costs no time.
. "$lab_home/lib/backups.sh"
guests+=(old)
revert=(ctl vm snapshot revert old before --yes)
top() { vm_of old 'd["essence"]["disks"][0]["source"]'; }
card_on_br6() { vm_of "$1" '[n["mac"] for n in d["essence"]["nics"] if n["source"] == "br6"][0]'; }
here() { echo "$lab_dir/shared${1#/clusterstorage}"; } # A NODE'S PATH
nodes_with() { [[ $(ctl node list --json | field "sum('$1' in n['facts']['bridges'] for n in d)") == "$2" ]]; }
files_are_missed() { [[ $({ ctl status --json || true; } | field 'len(d["file_problems"])') == "$1" ]]; }
add_bridge() {
	for node in $(nodes); do done_ lab exec "$node" ip link add "$1" up type bridge; done
	until_true "all nodes have $1" nodes_with "$1" 3
}
remove_bridge() {
	for node in $(nodes); do done_ lab exec "$node" ip link del "$1"; done
	until_true "no node has $1" nodes_with "$1" 0
}

add_vault
add_bridge br5
add_bridge br6
done_ ctl vm add old --memory 32M --cpus 1 --firmware bios --disk shared:1M --nic bridge=br5 --nic bridge=br6 \
	--set backup_to=vault
mac=$(card_on_br6 old)
done_ ctl vm backup now old
until_true "the backup is over" is_tidy old
done_ ctl vm snapshot add old before --memory
refused 1 'with clusterctl vm snapshot remove; add --forget' ctl vm disk remove old vda --yes
done_ ctl vm nic set old "$mac" bridge=br5
remove_bridge br6

note "the bridge is named before anything is lost, whether the VM runs or not"
newest=$(top)
refused 1 "no bridge 'br6'.*was left running.*with --cold" "${revert[@]}" --stop
done_ ctl vm stop old --force
refused 1 "no bridge 'br6'.*not reverted.*with --cold" "${revert[@]}" --plan
refused 1 "no bridge 'br6'.*not reverted.*with --cold" "${revert[@]}"
equal "the VM after the refusals" "stopped $newest" "$(state old) $(top)"

note "the advice leads to the snapshot's data"
has "the plan" "Warning: no node could start old.*no bridge 'br6'" "$("${revert[@]}" --cold --plan 2>&1)"
has "the answer" "Warning: no node could start old.*no bridge 'br6'.*was reverted" "$("${revert[@]}" --cold 2>&1)"
done_ ctl vm nic set old "$mac" bridge=br5
done_ ctl vm start old
done_ ctl vm stop old --force
has "a restore" "bridge br6.*vm nic set copy MAC bridge=BRIDGE" "$(ctl vm backup restore old --as copy 2>&1)"
done_ ctl vm nic set copy "$(card_on_br6 copy)" bridge=br5

note "the snapshot's definition is missing, or empty"
add_bridge br6
definition=$(here "$(vm_of old 'd["snapshots"][0]["definition"]')")
mv "$definition" "$scratch/definition"
refused 1 'definition .*xml, which is missing: restore that file' "${revert[@]}"
touch "$definition"
refused 1 'definition .*xml, which is damaged: restore that file' "${revert[@]}"
mv "$scratch/definition" "$definition"

note "an image that the revert discards may be missing"
rm "$(here "$(top)")"
until_true "it is missed" files_are_missed 1
done_ "${revert[@]}"
runs old || fail "old does not run after the revert"

note "a revert whose start fails says that it has happened"
memory=$(here "$(vm_of old 'd["snapshots"][0]["image"]')")
truncate -s 100 "$memory"
refused 1 'old was nevertheless reverted' "${revert[@]}" --stop
until_true "no node tries any more" is_state old failed

note "a saved VM that waits for a node says so"
remove_bridge br6
done_ ctl vm start old --no-wait
until_true "it is saved" is_state old saved
for command in "start old" "nic set old $mac bridge=br5" "set old managed=no"; do
	# shellcheck disable=SC2086
	refused 1 'old is saved and is waiting for a node that can restore it.*vm start --cold old' ctl vm $command
done
done_ ctl vm start --cold old --no-wait
done_ ctl vm nic set old "$mac" bridge=br5
until_true "it runs" runs old
