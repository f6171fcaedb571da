# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# The list of cases, and what each of them needs.
#
# A case says in its first lines what it needs:
#   # lab: fresh [OPTIONS OF lab up]    a lab of its own (else one that others used)
#   # lab: vm [OPTIONS OF vmlab up]     one of machines; others that want the same may have used it
#   # lab: none                         it starts what it needs by itself; a lab in $lab_dir is removed for it
#   # set: SET                          one of $sets
#   # alone: WHY                        no other case runs beside it
#   # always: check|ci                  tools/check takes it each time, or only .ci/run does
#   # setup: WORD...                    extra: the packages of tools/setup extra; debian: the root of the other Debian;
#                                       packages: clusterd's own, in $LAB_PACKAGES
#   # build: last|second|first          it needs that release (tests/released), and the nodes of its lab begin with it
#   # limit: SECONDS                    (else 400) for which it may print nothing; $LAB_LIMIT goes before it

readonly sets='core machines more long storage bench'

cases() { basename -s .sh "$lab_home"/cases/*/*.sh | LC_ALL=C sort; }
# It starts no program, because a list of all cases calls it a thousand times.
header() { # CASE KEY [DEFAULT]
	local files=("$lab_home"/cases/*/"$1.sh") lines line
	mapfile -t -n 12 lines <"${files[0]}"
	for line in "${lines[@]}"; do
		[[ $line != "# $2: "* ]] || { echo "${line#*: }" && return; }
	done
	printf %s "${3:-}"
}
limit_of() { header "$1" limit 400; } # CASE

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
	local name
	for name; do
		echo "$(header "$name" lab);$(limit_of "$name");$name"
	done | LC_ALL=C sort -s -t ';' -k 1,1r -k 2,2nr | cut -d ';' -f 3
}

cases_always() { grep -lx "# always: $1" "$lab_home"/cases/*/*.sh | xargs -r basename -s .sh; } # check|ci

# The columns are the name, the limit, whether it runs alone, who always takes it, and what it needs.
print_table() {
	local name
	for name in $(cases); do
		echo "$name;$(limit_of "$name");$(! runs_alone "$name" || echo alone);$(
			header "$name" always);$(header "$name" setup) $(header "$name" build)"
	done
}

# Prints FILE:FUNCTION. The library would call the case's function in place of its own, and might then wait
# for nothing. Only nodes is meant to be replaced, by a case that removes a node.
replaced_functions() {
	local names
	names=$(grep -oP '^\w+(?=\(\))' "$lab_home/lib/testlib.sh" | grep -vx nodes | paste -sd '|')
	grep -oHP "^\s*\K($names)(?=\(\))" "$lab_home"/cases/*/*.sh || true
}

check_cases() {
	local file name wrong=0
	for name in $(cases); do
		[[ " $sets " != *" $(header "$name" set) "* ]] || continue
		echo "the case $name is in no set: add '# set: SET' to its first lines, with one of: $sets"
		wrong=1
	done
	for name in $(cases | uniq -d); do
		echo "two cases have the name $name"
		wrong=1
	done
	while IFS=: read -r file name; do
		echo "the case $(basename "$file" .sh) replaces $name of testlib.sh: give its function another name"
		wrong=1
	done < <(replaced_functions)
	echo "run-tests: $(cases | wc -l) cases"
	return $wrong
}
