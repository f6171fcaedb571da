# shellcheck shell=bash disable=SC2154
# processors: what guests are shown, and where that lets them go
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --emulated
# set: more
# always: ci
name=cpu

. "$lab_home/lib/planted_cpu.sh"
report_emulated_cpus
add_on $name n1
read_flags $name
shows avx2
one_boot=$(boot $name)

note "a node that lacks something"
plant n3 "s|</mode>|<feature policy='disable' name='avx2'/><feature policy='disable' name='aes'/>&|"
until_true "n3 tells of it" lacks_feature n3 aes
until_true "n3 takes guests" takes_guests n3
for how in --live --quick; do
	refused 1 "n3 cannot take $name: it lacks CPU features that the guest uses: aes avx2; stop and start the VM so that" \
		ctl vm migrate $name n3 $how
done
has "where it can go" "$name.* n2 .*n3 lacks" "$(ctl cpu list)"
equal "its boot" "$one_boot" "$(boot $name)"

note "started anew, it can go there"
start_anew $name
one_boot=$(boot $name)
read_flags $name
shows avx
hides avx2 aes
for node in n2 n3; do
	done_ ctl vm migrate $name $node
	ticks_on $name
done
equal "its boot" "$one_boot" "$(boot $name)"

note "a node of another vendor"
other=$([[ $(fact n1 cpu_vendor) == Intel ]] && echo AMD || echo Intel)
plant n2 "s|<vendor>.*</vendor>|<vendor>$other</vendor>|"
until_true "n2 tells of it" has_vendor n2 "$other"
until_true "n2 takes guests" takes_guests n2
refused 1 "n2 cannot take $name: it has a CPU from $other" ctl vm migrate $name n2
has "what cpu check says" "cannot move to n2: has a CPU from $other" "$(ctl cpu check $name n2 || true)"

note "what every processor has had since 2008"
done_ ctl vm set $name cpu=2008r2 owners=n1,n3
start_anew $name
read_flags $name
shows sse2
hides ssse3 sse4_1 sse4_2 popcnt misalignsse xsave avx sse4a abm 3dnow 3dnowext
has_working_libc $name
refused 1 "cpu= must be cluster, off, 2008r2" ctl vm set $name cpu=pentium99

note "a generation by its name"
generation=$([[ $other == AMD ]] && echo Penryn || echo Opteron_G2)
done_ ctl vm set $name "cpu=$generation"
start_anew $name
one_boot=$(boot $name)
read_flags $name
shows pni cx16
hides sse4_2 popcnt aes avx
done_ ctl vm migrate $name n3 --live
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
