# shellcheck shell=bash disable=SC2154
# a cluster of the first release gets this version directly, node by node, while guests run
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# build: first
. "$lab_home/lib/upgrade.sh"

equal "the level" 1 "$(level)"
add_on staying n2 --set priority=high
add_on moving n3
one_boot=$(boot staying)

for node in n1 n2 n3; do
	install_on $node
	moves_live moving $node
done

note "what only later versions read in a definition is no obstacle"
lab guest firm | sed "s|</os>|<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader></os>|" \
	>"$scratch/firm.xml"
done_ ctl vm add "$scratch/firm.xml" --stopped
done_ ctl vm remove firm

raise_level
moves_live moving n1
ticks_on staying
equal "the boot of staying" "$one_boot" "$(boot staying)"
