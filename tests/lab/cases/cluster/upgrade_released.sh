# shellcheck shell=bash disable=SC2154
# a cluster of the released version gets this one, node by node, while guests run
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# build: released
new=$LAB_BUILD
LAB_BUILD=$(sed -n 's/^LAB_BUILD=//p' "$lab_dir/settings")
status() { ctl status "$@" || true; }
level() { status --json | field 'd["cluster"]["feature_level"]'; }

# As a package does it: the programs of the node are others, those that run stay what they are, and
# clusterd alone is started anew.
install_on() { # NODE
	lab exec "$1" mount --bind "$new" "$LAB_BUILD"
	lab service "$1" restart clusterd
}
vms() { ctl vm list --json | field '[(v["name"], v["state"], v["owner_name"]) for v in d]'; }
# The new version tells all that the released one does, and more.
told_alike() { # BEFORE AFTER
	"$lab_home/lib/told_alike.py" <(printf %s "$1") <(printf %s "$2")
}
# n3 is the last that gets the new version.
agree() {
	told_alike "$(view_of n3)" "$(view_of n1)" && told_alike "$(view_of n3)" "$(view_of n2)"
}

equal "the level" 1 "$(level)"
add_on staying n2 --set priority=high
add_on moving n3
declare -A booted=([staying]=$(boot staying) [moving]=$(boot moving))

for node in n1 n2 n3; do
	note "$node gets this version"
	before=$(vms) records=$(view_of "$node") definition=$(ctl_on "$node" vm dumpxml staying)
	install_on "$node"
	until_true "all are up" all_up
	equal "VMs" "$before" "$(vms)"
	done_ told_alike "$records" "$(view_of "$node")"
	equal "a definition" "$definition" "$(ctl_on "$node" vm dumpxml staying)"
	equal "the level" 1 "$(level)"
	[[ $node == n3 ]] || has "what an upgrade says" 'n3 knows' "$(ctl cluster upgrade --yes 2>&1)"
	ticks_on staying
	before=$(ticks moving)
	done_ ctl vm migrate moving "$node" --live
	until_true "it ticks on $node" ticked_on moving "$node" "$before"
	until_true "all nodes have the same records" agree
done

note "what only this version reads in a definition is no obstacle"
lab guest firm | sed "s|</os>|<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader></os>|" \
	>"$scratch/firm.xml"
done_ ctl vm add "$scratch/firm.xml" --stopped
done_ ctl vm remove firm

note "the level is raised"
done_ ctl cluster upgrade --yes
equal "the level" 2 "$(level)"
done_ ctl vm migrate moving n1 --live
for name in staying moving; do
	ticks_on "$name"
	equal "the boot of $name" "${booted[$name]}" "$(boot "$name")"
done
