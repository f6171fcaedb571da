# shellcheck shell=bash disable=SC2154
# guests by KVM, with the processor that they are given: they start, and move live, by a file and by a drain
# SPDX-License-Identifier: GPL-2.0-or-later
# set: core
name=kvm
[[ -c /dev/kvm ]] || skip "needs /dev/kvm"
[[ $(node_of n1 'd["facts"]["kvm"]') == true ]] || skip "libvirt finds no KVM that works here"

# It does not tick where KVM carries no guests (lib/still.c): its processor is at its first instruction.
registers() { lab exec "$1" virsh qemu-monitor-command "$name" --hmp info registers; }
is_still() { registers "$1" | grep -E '[ER]IP=0*fff0 ' >/dev/null; }
arrived() { # NODE
	equal "owner after the move" "$1" "$(owner $name)"
	until_true "$name runs on $1" runs_on $name "$1"
	has "libvirt's word on $1" '^running' "$(lab exec "$1" virsh domstate $name)"
	[[ ! -e $lab_dir/still/still ]] || is_still "$1" || fail "$name has run on $1, where no guest may run"
}
live_xml() { lab exec "$(owner $name)" virsh dumpxml $name; }

done_ ctl vm add $name --memory 64M --cpus 1 --disk shared:1M --set prefer=n1
until_true "$name runs" runs $name
has "its type" "type='kvm'" "$(live_xml)"
has "the length of its addresses" "<maxphysaddr mode='emulate' bits='$(node_of n1 'd["facts"]["address_bits"]')'/>" \
	"$(live_xml)"
note "its processor: $(live_xml | sed -n '/<cpu /,/<\/cpu>/p' | tr -s ' \n' ' ')"

for how in --live --quick; do
	for node in n2 n3 n1; do
		[[ $(owner $name) != "$node" ]] || continue
		done_ ctl vm migrate $name "$node" $how
		arrived "$node"
	done
done
from=$(owner $name)
done_ ctl node drain "$from"
differ "where $name is after the drain, and $from" "$from" "$(owner $name)"
arrived "$(owner $name)"
done_ ctl node resume "$from"

note "one that was started with what ties it to its node"
cpu=$(live_xml | sed -n "/<cpu /,/<\/cpu>/p" | sed "s/ check='full'//; s|</cpu>|<feature policy='require' name='invtsc'/>&|")
done_ ctl vm stop $name --force
{ ctl vm dumpxml $name | grep -v '</domain>' && printf '%s</domain>\n' "$cpu"; } >"$scratch/tied.xml"
done_ ctl vm remove $name
done_ ctl vm add - <"$scratch/tied.xml"
from=$(owner $name)
to=$(others "$from" | head -n 1)
tied="would have to restart the VM: .* the CPU feature invtsc; set cpu=cluster, then stop and start"
tells_of_tie() { { ctl cpu check $name "$to" || true; } | grep "$tied"; }
until_true "it is known" tells_of_tie
for how in --live --quick --plan; do
	refused 1 "$tied" ctl vm migrate $name "$to" $how
done
has "what why-not says" "$tied" "$(ctl why-not $name "$to" || true)"
refused 1 "$tied" ctl node drain "$from"
done_ ctl node resume "$from"
equal "its owner" "$from" "$(owner $name)"
done_ ctl vm set $name cpu=cluster
done_ ctl vm stop $name --force
done_ ctl vm start $name
for node in $(others "$(owner $name)" | head -n 1); do
	done_ ctl vm migrate $name "$node"
	arrived "$node"
done
