# shellcheck shell=bash disable=SC2154
# Spin finds no error in the models, and finds one without each of their rules
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# limit: 900
need_programs spin:spin
done_ "$lab_home/../models/run"
