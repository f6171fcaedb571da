# shellcheck shell=bash disable=SC2154
# a guest that reboots itself runs on, and one that is stopped ends, whatever its definition says
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more

# add_as NAME ELEMENT ACTION: adds a VM whose definition has that action for that event.
add_as() {
	lab guest "$1" 96 | sed "s|<$2>[a-z]*</$2>|<$2>$3</$2>|" >"$scratch/$1.xml"
	grep -q "<$2>$3</$2>" "$scratch/$1.xml" || fail "the definition does not say $2"
	guests+=("$1")
	done_ ctl vm add "$scratch/$1.xml"
	until_true "$1 ticks" is_booted "$1" 0
}
reboot_inside() { printf '\n%s\n' 'reboot -f' | ctl vm console "$1" --force; }

note "as virt-install and oVirt write it: a reboot ends the guest"
add_as reboots on_reboot destroy
before=$(boot reboots)
reboot_inside reboots >/dev/null 2>&1 &
until_true "it boots anew" other_boot reboots "$before"
equal "its state" running "$(state reboots)"
equal "ends" 0 "$(count_events vm.shut-down-inside 'vm reboots')"

note "where powering off would boot it anew"
add_as stops on_poweroff restart
done_ ctl vm stop stops
until_true "it is off" is_off stops
# The agent's result is no message, and only the operation has it.
has "how it ended" '^shut down in ' \
	"$(ctl operation list --json | field '[o["text"] for o in d if o["vm_name"] == "stops" and o["kind"] == "stop"][-1]')"
equal "boots" 1 "$(boots stops)"
