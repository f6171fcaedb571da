# shellcheck shell=bash disable=SC2154
# a cluster of the second release gets this version directly, node by node, while guests run; large migrations survive from then on
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh --create
# build: second
# limit: 700
. "$lab_home/lib/upgrade.sh"
. "$lab_home/lib/aged_tls.sh"
. "$lab_home/lib/postcopy.sh"

equal "the level" 2 "$(level)"
add_on staying n2 --set priority=high
one_boot_of_staying=$(boot staying)

note "the release loses a guest in a migration of 64 GiB"
age_tls
add_on moving n2 --set owners=n1,n2,n3
one_boot=$(boot moving)
ctl vm migrate moving n3 || true
until_true "it has booted again" other_boot moving "$one_boot"
has "QEMU's log" 'sent 64 GiB by TLS1.3 AES.*reason=crashed' "$(qemu_log moving n2)"
done_ ctl vm stop moving --force
start_on moving n3
done_ ctl vm set moving owners=n1,n3 prefer=

install_on n1
note "a node with the release is drained of a guest that it has started"
moves_aged moving n1 TLS1.2 ctl node drain n3
done_ ctl node resume n3
done_ ctl vm set moving owners=n1,n2,n3

note "a migration to the release has a limit, and the definition there is one that the release reads"
has "the plan" 'cancelled before it has sent 56 GiB' "$(ctl vm migrate moving n3 --plan 2>&1)"
moves_live moving n3
[[ $(lab exec n3 virsh dumpxml moving) != *GNUTLS* ]] || fail "the release got the TLS policy"

note "no post-copy goes to the release: the drain stops, and names the guest"
name=restless
add_restless
one_boot=$(boot $name)
refused 1 "$name.*post-copy is not used.*older than 0.2.0" ctl node drain n1
done_ ctl node resume n1
until_true "it stays" runs_on $name n1
equal "its boot" "$one_boot" "$(boot $name)"
done_ ctl vm stop $name --force
done_ ctl vm remove $name
done_ ctl settings set migration.bandwidth_mib_s 0

for node in n2 n3; do
	install_on $node
	moves_aged moving $node TLS1.2 ctl vm migrate moving $node
done

raise_level
moves_aged moving n1 TLS1.2 ctl vm migrate moving n1
ticks_on staying
equal "the boot of staying" "$one_boot_of_staying" "$(boot staying)"
