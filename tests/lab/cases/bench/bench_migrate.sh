# shellcheck shell=bash disable=SC2154
# the bench migrate in its shortest form
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: bench
# limit: 900
. "$lab_home/lib/bench.sh"
bench migrate --runs 1 --memory 256 --fill 16 --dirty 0 20 --guests 2 --hand-overs 3
has_figures 'd["hand_over_ms"]["without"], d["drain"], [[r["clusterctl"], r["virsh"]] for r in d["rates"]]'
bench migrate --pauses --runs 1 --memory 256 --fill 16 --saved 128
has_figures 'p[by]["silence_s"] for by in ("clusterctl", "virsh", "qemu") for p in d["pauses"].values()'
