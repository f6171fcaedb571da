# shellcheck shell=bash disable=SC2154
# this version and the last release apply each entry of the unit tests alike
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# build: last
# limit: 2400
"$lab_home/../released" build >/dev/null || case $? in
77) skip "this clone lacks the last release" ;;
*) fail "the last release could not be built" ;;
esac
env -C "$LAB_BUILD" MAKEFLAGS="-j$(nproc) ${MAKEFLAGS:-}" "$lab_home/../twin/run" || fail "the versions differ, or a test has failed"
