# shellcheck shell=bash disable=SC2154
# Spin finds no error in the models, and finds one without each of their rules
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# limit: 900
need_programs spin:spin
# Each line of its output is progress, so it is not collected.
"$lab_home/../models/run" || fail "a model is not as it must be"
