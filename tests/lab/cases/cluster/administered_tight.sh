# shellcheck shell=bash disable=SC2154
# the random administrator draws 100 steps in a lab whose nodes are nearly full, and VMs give way
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 1500
. "$lab_home/lib/administer.sh"
administer --shape tight --seed 1 --steps 100 --no-overlap
has "the counts" '"yield.stops": [1-9]' "$(<"$scratch/administer")"
has "the counts" '"yield.saved": [1-9]' "$(<"$scratch/administer")"
