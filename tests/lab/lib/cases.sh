# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# The list of cases, and which of them a run takes.
#
# A case says in its first lines what it needs:
#   # lab: fresh [OPTIONS OF lab up]    a lab of its own (else one that others used)
#   # lab: vm [OPTIONS OF vmlab up]     one of machines; others that want the same may have used it
#   # lab: none                         it starts what it needs by itself; a lab in $lab_dir is removed for it
#   # set: SET                          one of $sets
#   # alone: WHY                        no other case runs beside it
#   # setup: extra                      the packages of tools/setup extra
#   # build: last|second|first          nodes begin with that release (tests/released)
#   # limit: SECONDS                    (else 400); $LAB_LIMIT goes before it

readonly sets='core machines more long storage bench'
# A turn has one in so many cases of the set more, and so many other cases that can run side by side.
readonly more_turns=5 long_in_turn=3

cases() { basename -s .sh "$lab_home"/cases/*/*.sh | LC_ALL=C sort; }
header() { sed -n "1,12s/^# $2: //p" "$lab_home"/cases/*/"$1.sh"; } # CASE KEY

# Whole machines miss their deadlines beside other labs, and a bench would measure those.
runs_alone() { [[ $(header "$1" lab) =~ ^(vm|none) || -n $(header "$1" alone) ]]; } # CASE

cases_of() { # SET...
	local name
	for name in $(cases); do
		[[ " $* " != *" $(header "$name" set) "* ]] || echo "$name"
	done
}

# Cases with a lab of their own come first, so that a shared lab is started only once; then the long
# ones, so that all workers end at about the same time.
in_order() { # CASE...
	local name limit
	for name; do
		limit=$(header "$name" limit)
		echo "$(header "$name" lab);${limit:-400};$name"
	done | LC_ALL=C sort -s -t ';' -k 1,1r -k 2,2nr | cut -d ';' -f 3
}

# Prints the cases that take minutes, in lines of which a turn has one.
long_turns() {
	local name together=()
	for name in $(cases_of long storage bench); do
		if runs_alone "$name"; then echo "$name"; else together+=("$name"); fi
	done
	xargs -rn $long_in_turn <<<"${together[*]}"
}

# Each clone of a commit has the same number, so a run before a push tries what the run after it will.
number_of_tree() {
	local hash
	hash=$(git -C "$lab_home" rev-parse 'HEAD^{tree}' 2>/dev/null || cat "$lab_home"/cases/*/*.sh | sha1sum)
	echo $((16#${hash:0:12}))
}

cases_of_turn() { # NUMBER
	local lines
	cases_of more | awk "NR % $more_turns == $(($1 % more_turns))"
	mapfile -t lines < <(long_turns)
	tr ' ' '\n' <<<"${lines[$1 / more_turns % ${#lines[@]}]}"
}

# Fails for a case that no run of .ci/run would ever take.
check_cases() {
	local name taken wrong=0 lines
	taken=$(cases_of core machines more && long_turns | tr ' ' '\n')
	for name in $(cases); do
		grep -qxF "$name" <<<"$taken" && continue
		echo "the case $name is in no set: add '# set: SET' to its first lines, with one of: $sets"
		wrong=1
	done
	for name in $(cases | uniq -d); do
		echo "two cases have the name $name"
		wrong=1
	done
	lines=$(long_turns | wc -l)
	echo "run-tests: $(cases | wc -l) cases, $((lines * more_turns)) different turns"
	return $wrong
}
