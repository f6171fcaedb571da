#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# run-case.sh NAME: one case, in the lab that $lab_dir names, if it wants one. The reason of a
# failure goes to descriptor 3, everything else to the log that is its output.
# run-case.sh --audit: looks for double runs and crashes in what a case has left when it was ended.
# shellcheck disable=SC2154
set -Eeuo pipefail

lab_home=${BASH_SOURCE[0]%/lib/*}
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
trap 'fail "line $LINENO of ${BASH_SOURCE[0]##*/} failed: $BASH_COMMAND"' ERR

# shellcheck disable=SC1091
. "$lab_home/lib/testlib.sh"
if [[ $1 == --audit ]]; then
	mapfile -t guests < <(find "$lab_dir/ticks" -name '*.log' -printf '%f\n' | sed 's/[.]log$//')
	never_two_writers
	no_crash
	exit
fi
has_lab=$([[ ! -d $lab_dir ]] || echo yes)
[[ -z $has_lab ]] || case_begin
# shellcheck disable=SC1090
. "$lab_home"/cases/*/"$1.sh"
[[ -z $has_lab ]] || case_end
note "ok"
