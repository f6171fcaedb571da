# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For the cases that begin with a released version, and give this one to one node after the other.
new=$LAB_BUILD
LAB_BUILD=$(sed -n 's/^LAB_BUILD=//p' "$lab_dir/settings")
release=$("$LAB_BUILD/clusterd/clusterd" --version)
status() { ctl status "$@" || true; }
level() { status --json | field 'd["cluster"]["feature_level"]'; }
vms() { ctl vm list --json | field '[(v["name"], v["state"], v["owner_name"]) for v in d]'; }

# The new version tells all that the released one does, and more.
told_alike() { # BEFORE AFTER
	"$lab_home/lib/told_alike.py" <(printf %s "$1") <(printf %s "$2")
}
# n3 is the last that gets the new version.
agree() {
	told_alike "$(view_of n3)" "$(view_of n1)" && told_alike "$(view_of n3)" "$(view_of n2)"
}

# As a package does it: the programs of the node are others, those that run stay what they are, and
# clusterd alone is restarted. The guest "staying" must not notice.
install_on() { # NODE
	local before records definition level
	note "$1 gets this version"
	before=$(vms) records=$(view_of "$1") definition=$(ctl_on "$1" vm dumpxml staying) level=$(level)
	lab exec "$1" mount --bind "$new" "$LAB_BUILD"
	lab service "$1" restart clusterd
	until_true "all are up" all_up
	equal "VMs" "$before" "$(vms)"
	done_ told_alike "$records" "$(view_of "$1")"
	equal "a definition" "$definition" "$(ctl_on "$1" vm dumpxml staying)"
	equal "the level" "$level" "$(level)"
	[[ $1 == n3 ]] || has "what an upgrade says" 'n3 (supports|knows)' "$(ctl cluster upgrade --yes 2>&1)"
	[[ $1 != n2 ]] || report_has_what_it_can
	ticks_on staying
	until_true "all nodes have the same records" agree
}

# Version 0.1.0 sends no logs. n3 then hears the questions for n2's logs, and must ignore them.
report_has_what_it_can() {
	local lacks='^$'
	[[ $release != *' 0.1.0' ]] || lacks='^nodes/n3: that node runs clusterd 0.1.0[^|]*$'
	has "what a report lacks" "$lacks" \
		"$(ctl_on n1 report --json --output /var/tmp/report.tar.gz |
		field '"|".join(m["part"] + ": " + m["why"] for m in d["missing"])')"
}

moves_live() { # NAME NODE
	local before one_boot
	before=$(ticks "$1") one_boot=$(boot "$1")
	done_ ctl vm migrate "$1" "$2" --live
	until_true "$1 ticks on $2" ticked_on "$1" "$2" "$before"
	equal "the boot of $1" "$one_boot" "$(boot "$1")"
}

raise_level() {
	note "the level is raised"
	done_ ctl cluster upgrade --yes
	equal "the level" 4 "$(level)"
}
