# shellcheck shell=bash disable=SC2154
# a guest puts itself to sleep, crashes, and powers off; it does each during a migration, too
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 900
# shellcheck disable=SC1091
. "$lab_home/lib/backups.sh"
name=wilful
on_owner() { lab exec "$(owner $name)" "$@"; }
# The console ends with the guest.
type_in() { { printf '\n%s\n' "$1" | ctl vm console $name --force || true; } >/dev/null 2>&1 & }
reason_is() { vm_of $name 'd["state"] + " " + d["seen_reason"]' | tee /dev/stderr | grep -x "paused $1" >/dev/null; }
awake() {
	until_true "it runs" runs $name
	ticks_on $name
}
fall_asleep() {
	awake
	type_in 'echo mem >/sys/power/state'
	until_true "it sleeps" reason_is asleep
}
wakes_by() { # ARGUMENT OF clusterctl...
	local before
	fall_asleep
	before=$(boot $name)
	done_ ctl "$@"
	awake
	equal "its boot after $*" "$before" "$(boot $name)"
}
boots_by() { # ARGUMENT OF clusterctl...
	local before
	before=$(boot $name)
	done_ ctl "$@"
	until_true "it has booted after $*" other_boot $name "$before"
}
# QEMU's pvpanic device needs no driver.
crash='printf "\001" | dd of=/dev/port bs=1 seek=1285'
copies() { on_owner virsh domjobinfo $name | grep 'Memory processed' >/dev/null; }
fails_by() { # COMMAND PATTERN: the guest runs the command during a slow migration
	local op
	awake
	done_ ctl vm migrate $name --no-wait
	op=$(vm_of $name 'd["op"]')
	until_true "its memory is being copied" copies
	type_in "$1"
	refused 1 "$2" ctl operation wait "$op"
}

guests+=("$name")
# Only a guest with vmlinuz survives its wake-up.
lab guest $name 128 | sed "s,<on_crash>destroy,<on_crash>preserve,; s,^ *<memballoon,<panic model='isa'/>&,
	s,/vmlinux<,/vmlinuz<," >"$scratch/$name.xml"
done_ ctl vm add "$scratch/$name.xml" --stopped --set stop_timeout=10m
start_on $name n1

note "asleep"
fall_asleep
has "the status" "VM $name .*put itself to sleep.*vm resume $name" "$(ctl status || true)"
refused 1 "is asleep" ctl vm migrate $name n2 --plan
done_ ctl vm resume $name
wakes_by vm snapshot add $name one
wakes_by vm snapshot remove $name one
add_vault
wakes_by vm backup now $name
done_ ctl volume remove vault --yes
wakes_by vm migrate $name
node=$(owner $name)
wakes_by node drain "$node"
done_ ctl node resume "$node"
wakes_by vm migrate $name --quick
until_true "its clock is said to be behind" happened vm.clock-no-agent "vm $name"
fall_asleep
one_boot=$(boot $name)
done_ ctl cluster stop --guests save --yes
done_ ctl cluster start
awake
equal "its boot after a save" "$one_boot" "$(boot $name)"
fall_asleep
boots_by vm reboot $name
fall_asleep
# A guest that misses its power button would hold this up for its stop_timeout.
done_ ctl cluster stop --yes --timeout 2m
boots_by cluster start
set_for_now migration.bandwidth_mib_s 1
fails_by 'echo mem >/sys/power/state' "went to sleep during the migration"
until_true "it sleeps" reason_is asleep
boots_by vm reset $name

note "crashed"
awake
type_in "$crash"
until_true "it has crashed" reason_is crashed
has "the status" "VM $name .*has crashed.*vm reset $name" "$(ctl status || true)"
refused 1 "has crashed.*vm reset $name" ctl vm resume $name
refused 1 "has crashed.*vm reset $name" ctl vm migrate $name
refused 1 "has crashed.*vm reset $name" ctl vm migrate $name --quick
done_ ctl vm snapshot add $name two
done_ ctl vm snapshot remove $name two
has "libvirt's state" crashed "$(on_owner virsh domstate $name)"
boots_by vm reset $name

note "it crashes during a migration"
fails_by "$crash" "crashed during the migration"
until_true "it has crashed" reason_is crashed
has "its processors" '"running":false' "$(on_owner virsh qemu-monitor-command $name '{"execute":"query-status"}')"
refused 1 "has crashed" ctl vm migrate $name "$(owner $name | tr 123 231)"
boots_by vm reset $name

note "a signal to QEMU is no shutdown of the guest"
awake
one_boot=$(boot $name)
done_ on_owner bash -c "kill -TERM $(qemu_pids "$(owner $name)" $name)"
until_true "it is started again" other_boot $name "$one_boot"

note "it powers off"
fails_by 'poweroff -f' "shut itself down during its migration"
equal "what it is, and should be" "stopped stopped" "$(vm_of $name 'd["state"] + " " + d["wanted"]')"
equal "errors" 0 "$(count_events vm.ended-migrating)"

note "it crashes, and libvirt resets it"
done_ lab exec n1 env EDITOR="sed -i s/on_crash.preserve/on_crash>restart/" TMPDIR="$scratch" \
	"$LAB_BUILD/clusterctl/clusterctl" vm edit $name
boots_by vm start $name
one_boot=$(boot $name)
type_in "$crash"
until_true "an event tells of it" happened vm.crashed-and-reset "vm $name"
until_true "it has booted" other_boot $name "$one_boot"
awake
equal "such events" 1 "$(count_events vm.crashed-and-reset)"

note "it crashes during a migration, and libvirt resets it"
one_boot=$(boot $name)
fails_by "$crash" "crashed during the migration"
until_true "it has booted" other_boot $name "$one_boot"
awake
has "libvirt's state" '^running' "$(on_owner virsh domstate $name)"
