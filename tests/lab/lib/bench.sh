# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases that keep the benches working. A bench must end and give its figures; their values do not count.

measure() { # COMMAND...
	"$@" >"$scratch/figures" || fail "'$*' ended with $?"
	cat "$scratch/figures"
}

bench() { measure "$lab_home/../bench/$1" "${@:2}"; } # NAME OPTION...

# Each part that the expression selects from the last result has a number other than 0.
has_figures() { # EXPRESSION
	local part parts
	parts=$(field "'\n'.join(map(json.dumps, [$1]))" <"$scratch/figures") || fail "the result lacks $1"
	while read -r part; do
		has "the figures $1" '(^|[[ ])[0-9.]*[1-9]' "$part"
	done <<<"$parts"
}
