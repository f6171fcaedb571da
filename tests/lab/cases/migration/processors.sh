# shellcheck shell=bash disable=SC2154
# processors of two vendors and two generations: what guests under KVM are shown, and where they can go
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm --cpu n1=EPYC --cpu n2=Westmere --cpu n3=Skylake-Server --storage=lio --lun-size 384 --token 20000
# set: machines
# limit: 1500
name=on-intel
# Linux' names for what Skylake has and Westmere had not, as far as QEMU emulates it.
newer="avx avx2 fma f16c bmi1 bmi2 movbe rdrand adx smap smep erms fsgsbase xsave xsaveopt clflushopt clwb pku"

# Connections from one node's libvirtd to another's, as the switch sees them.
in_switch nft -f - <<-END
	table bridge calls {
	    chain forward {
	        type filter hook forward priority 0
	        tcp dport { 16509, 16514 } tcp flags & (syn | ack) == syn counter
	    }
	}
END
calls() { in_switch nft list table bridge calls | sed -n 's/.*counter packets \([0-9]*\).*/\1/p'; }

cannot_change_vendor() { # NAME ITS-VENDOR NODE OTHER-VENDOR
	local how before
	before=$(calls)
	for how in --live --quick; do
		refused 1 "$3 cannot take $1: it has a CPU from $4, but the guest is running on one from $2" \
			ctl vm migrate "$1" "$3" $how
	done
	equal "connections between libvirtds" "$before" "$(calls)"
	ticks_on "$1"
}

goes_to() { # NODE...
	local node one_boot
	one_boot=$(boot $name)
	for node; do
		done_ ctl vm migrate $name "$node" --live
		equal "owner" "$node" "$(owner $name)"
		ticks_on $name
		is_confined $name "$node"
	done
	equal "its boot" "$one_boot" "$(boot $name)"
}

note "on AMD, with a processor by its name: nested, QEMU can give none of the generations"
add on-amd --stopped
done_ ctl vm set on-amd cpu=qemu64
start_on on-amd n1
read_flags on-amd
shows pni cx16 sse2
# shellcheck disable=SC2086
hides $newer ssse3 sse4_1 sse4_2 popcnt aes sse4a abm
cannot_change_vendor on-amd AMD n3 Intel
done_ ctl vm stop on-amd --force

note "on Intel, with what both generations have"
add_on $name n3
read_flags $name
shows sse4_2 aes pclmulqdq
# shellcheck disable=SC2086
hides $newer svm vmx
cannot_change_vendor $name Intel n1 AMD
before=$(calls)
goes_to n2 n3
differ "connections between libvirtds, before and after two moves" "$before" "$(calls)"
in_switch nft delete table bridge calls

note "off: all that the newer has"
done_ ctl vm set $name cpu=off
start_anew $name
read_flags $name
shows smap movbe bmi2	# no AVX: Linux finds the XSAVE area of the emulated processor inconsistent
refused 1 "n2 cannot take $name: it lacks CPU features that the guest uses: .*avx2.* set cpu=cluster" \
	ctl vm migrate $name n2
ticks_on $name

note "2008r2: what every processor has had since then; the distribution's programs run with that"
done_ ctl vm set $name cpu=2008r2
start_anew $name
read_flags $name
shows sse2
# shellcheck disable=SC2086
hides $newer ssse3 sse4_1 sse4_2 popcnt aes pclmulqdq svm vmx
has_working_libc $name
goes_to n2
has_working_libc $name

note "what validate says of these nodes, and of a clock that is wrong"
is_result() { # CHECK RESULT
	local seen
	seen=$({ ctl validate "${1%%.*}" --json || true; } |
		field "[c['result'] + ' ' + ' '.join(c['nodes']) for c in d['checks'] if c['check'] == '$1'][0]")
	echo "$seen" && [[ $seen == "$2" ]]
}
until_true "who has another vendor's processor" is_result cpu.vendor "warn n1"
done_ lab exec n3 date -s '+5 minutes'
until_true "whose clock is wrong" is_result system.clock "fail n3"
done_ lab exec n3 date -s '-5 minutes'
