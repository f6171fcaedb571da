# shellcheck shell=bash disable=SC2154,SC2016
# a secret in a TPM, and the generation ID, outlive migrations, a stop and the death of a node
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
# limit: 900
need_programs swtpm:swtpm swtpm_setup:swtpm-tools
guests+=(safe twin)
serial=0

# The guest sends a command of TPM 2.0 as the TPM's owner, and $answer is the response in hex.
tpm() { # NAME SIZE-AND-CODE HANDLES PARAMETERS
	local hex=8002${2}40000001${3}00000009400000090000000000$4
	serial=$((serial + 1))
	ask_guest "$1" "^tpm-$serial-[0-9a-f]*" "echo $hex | busybox xxd -r -p >/c
exec 3<>/dev/tpm0; cat /c >&3; dd bs=99 count=1 <&3 >/r 2>&-; exec 3<&-
echo tpm-$serial-\$(busybox xxd -p -c 99 /r)"
	answer=${answer##*-}
}
store() { # SECRET: eight bytes in hex
	tpm safe 0000002b00000137 01500016 "0008${1}0000"
	equal "the code of NV_Write" 00000000 "${answer:12:8}"
	secret=$1
}
read_secret() { tpm "$1" 000000230000014e 01500016 00080000; }
genid_of() {
	lab exec "$(owner "$1")" virsh qemu-monitor-command "$1" \
		'{"execute":"query-vm-generation-id"}' | field 'd["return"]["guid"]'
}
all_is_kept() { # WHEN
	read_secret safe
	equal "the secret $1" "$secret" "${answer:32:16}"
	equal "the generation ID $1" "$genid" "$(genid_of safe)"
}
latest_copy() { find "$copies" -type f -size +0 ! -name '*.new' | sort -V | tail -n 1; }
is_copied() { od -An -v -tx1 "$(latest_copy)" | tr -d ' \n' | grep "$secret" >/dev/null; }
boots_after() { # NAME COMMAND...
	local before
	before=$(ticks "$1")
	"${@:2}"
	until_true "$1 ticks" is_booted "$1" "$before"
}

# With a TPM the tables of ACPI reach down to where QEMU puts the initramfs, and are lost.
lab guest safe 128 | sed -e 's|<vcpu>|<genid/>&|' -e 's|<cmdline>|&acpi=off tpm_tis.force=1 |' \
	-e "s|<video>|<tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>&|" \
	>"$scratch/safe.xml"
done_ ctl vm add - --stopped <"$scratch/safe.xml"
copies=$lab_dir/shared/.clusterd/tpm/$(vm_of safe 'd["uuid"]')
start_on safe n1
genid=$(genid_of safe)
has "its definition" "<genid>$genid<" "$(ctl vm dumpxml safe)"
tpm safe 0000002d0000012a '' 0000000e01500016000b0002000200000008
equal "the code of NV_DefineSpace" 00000000 "${answer:12:8}"
store a1a2a3a4a5a6a7a8
until_true "the secret is on the volume" is_copied
equal "the mode of the copy" 600 "$(stat -c %a "$(latest_copy)")"

note "a change while clusterd is stopped, and one that the volume refuses"
via=n2
lab service n1 stop clusterd
until_true "n1 has no agent" lab exec n1 sh -c '! pgrep -f "^[^ ]*clusterd-agent-vm"'
# clusterctl has no console now, so the command goes to the guest's terminal.
secret=9192939495969798
lab exec n1 sh -c 'cat >"$(virsh ttyconsole safe | head -n 1)"' <<-END

	echo 80020000002b000001374000000101500016000000094000000900000000000008${secret}0000 | busybox xxd -r -p >/c
	exec 3<>/dev/tpm0; cat /c >&3; dd bs=99 count=1 <&3 >/r 2>&-; exec 3<&-
END
until_true "the secret is on the volume" is_copied
lab service n1 start clusterd
until_true "all are up" all_up
until_true "one stand-in is left" lab exec n1 sh -c '[ "$(pgrep -cx clusterd-tpm)" = 1 ]'
is_a_problem() { [[ $(ctl status || true) == *"the TPM state of VM safe cannot be copied from n1"* ]]; }
is_no_problem() { ! is_a_problem; }
obstacle=$(latest_copy).new
mkdir "$obstacle"
store 8182838485868788
until_true "status tells of it" is_a_problem
rmdir "$obstacle"
until_true "the secret is on the volume" is_copied
until_true "the problem is over" is_no_problem

note "live migration, and twice a quick one"
done_ ctl vm migrate safe n2
all_is_kept "after a live migration"
store b1b2b3b4b5b6b7b8
for node in n3 n2; do
	done_ ctl vm migrate safe $node --quick
	all_is_kept "after a quick migration to $node"
done
# The definition that runs gets on record with a new disk.
done_ ctl vm disk add safe shared:1M
has "its definition" "<genid>$genid<" "$(ctl vm dumpxml safe)"

note "a revert with memory takes the TPM back, and gives a new generation ID"
done_ ctl vm snapshot add safe earlier --memory
kept=$secret
store 0102030405060708
done_ ctl vm snapshot revert safe earlier --stop --yes
secret=$kept
differ "the generation IDs" "$genid" "$(genid_of safe)"
genid=$(genid_of safe)
has "its definition" "<genid>$genid<" "$(ctl vm dumpxml safe)"
all_is_kept "after a revert"
done_ ctl vm snapshot remove safe earlier
[[ $(owner safe) == n2 ]] || done_ ctl vm migrate safe n2

note "back to n1, which has the first secret; it dies before the guest uses its TPM there"
before=$(latest_copy)
done_ ctl vm migrate safe n1
has_new_copy() { [[ $(latest_copy) != "$before" ]]; }
until_true "n1 has made its copy" has_new_copy
equal "the generation ID" "$genid" "$(genid_of safe)"
may_fence n1
via=n2
first=$(boot safe)
lab kill n1
until_true "it has booted elsewhere" other_boot safe "$first"
until_true "it runs" runs safe
all_is_kept "after the death of its node"
lab start n1
until_true "all are up" all_up

note "a change after the death of the agents, a late write of an earlier node, and a start on n1"
kill_agents "$(owner safe)"
store c1c2c3c4c5c6c7c8
until_true "the secret is on the volume" is_copied
cp "$(latest_copy)" "$scratch/stale"
store d1d2d3d4d5d6d7d8
until_true "the agents are back" agents_ok
done_ ctl vm stop safe --force
cp "$scratch/stale" "$copies/1"
done_ ctl vm set safe owners=n1
boots_after safe done_ ctl vm start safe
all_is_kept "after a start on another node"
done_ ctl vm stop safe --force

note "it never gets an empty or a damaged TPM"
mv "$copies" "$copies.away"
done_ ctl vm set safe owners=n2
done_ ctl vm start safe --no-wait
is_refused() { detail safe | grep "$1"; }
until_true "n2 refuses" is_refused 'no copy of the TPM state'
done_ ctl vm stop safe --force
mv "$copies.away" "$copies"
head -c 500 "$(latest_copy)" >"$copies/99"
done_ ctl vm start safe --no-wait
until_true "n2 refuses" is_refused 'is damaged'
done_ ctl vm stop safe --force

note "a clone has its own TPM and generation ID"
done_ ctl vm clone safe twin --stopped
boots_after safe done_ ctl vm start twin # it ticks by the name of its source
read_secret twin
equal "the code of NV_Read: no such index" 0000028b "${answer:12:8}"
differ "the generation IDs" "$genid" "$(genid_of twin)"
done_ ctl vm stop twin --force
done_ ctl vm remove safe,twin --with-disks --yes
equal "the copies that are left" "" "$(ls "${copies%/*}")"

note "a guest that is imported while it runs has copies from its next start on its node"
sed -e "s|version='2.0'|& persistent_state='yes'|" -e 's|safe|old|' -e '/<uuid>/d' \
	"$scratch/safe.xml" >"$lab_dir/shared/old.xml"
truncate -s 16M "$lab_dir/shared/disks/old.raw"
guests+=(old)
done_ lab exec n2 virsh define /clusterstorage/old.xml
refused 1 'TPM state of old exists only on n2' ctl vm import --from n2 old
done_ lab exec n2 virsh start old
done_ ctl vm import --from n2 old
done_ ctl vm stop old --force
done_ ctl vm set old owners=n1
refused 1 'no copy of the TPM state' ctl vm start old
for node in n2 n1; do
	done_ ctl vm set old owners=$node
	done_ ctl vm start old
	done_ ctl vm stop old --force
done
