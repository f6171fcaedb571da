# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For the cases that run a script of tests/package, or a command on the other Debian.
other_debian=13
! grep -qsx 'VERSION_ID="13"' /etc/os-release || other_debian=12

package_test() { # SCRIPT [ARGUMENT...]
	[[ -d ${LAB_PACKAGES:-} ]] || skip "needs LAB_PACKAGES, a folder with the packages of tools/package"
	"$lab_home/../package/$1" "$LAB_PACKAGES" "${@:2}" 2>&1 | tee "$scratch/said" ||
		fail "$(grep -m 1 '^FAILED' "$scratch/said" || echo "tests/package/$1 has failed")"
}

on_other_debian() { # SCRIPT
	need_programs debootstrap:debootstrap
	"$lab_home/../../tools/on-debian" $other_debian sh -c "$1" || fail "it has failed on Debian $other_debian"
}

# Sets $released_packages, or fails. Returns 1 if this clone's history does not go back to the last release.
find_released_packages() {
	local status=0
	released_packages=$("$lab_home/../released" packages) || status=$?
	((status == 0 || status == 77)) || fail "the last release could not be built"
	return $((status != 0))
}
