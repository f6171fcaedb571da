# shellcheck shell=bash disable=SC2154
# a guest with the real guest agent tells its address; its watchdog fires: it is captured and reset
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# shellcheck source=tests/lab/lib/guest_agent.sh
. "$lab_home/lib/guest_agent.sh"
name=barking

has_address() { [[ $(ctl_on n2 vm show $name) == *"192.0.2.7/24 on lo"* ]]; }
has_os() { [[ $(ctl_on n2 vm show $name) == *"Ticking Linux"* ]]; }

add_with_agent $name n1 pause --set on_hang=tell,capture,reset
until_true "another node knows its address" has_address
until_true "its OS is known" has_os
until_true "it is watched" trouble_is $name well

one_boot=$(boot $name)
starve_watchdog $name
until_true "it has booted anew" other_boot $name "$one_boot"
before vm.hangs -- vm.hang-captured
before vm.hang-captured -- vm.hang-reset
equal "hangs" 1 "$(count_events vm.hangs)"
equal "what is left of its ladder" "3 ''" "$(vm_of $name 'str(d["trouble"]["climbed"]) + " " + repr(d["trouble"]["next"])')"
capture=$(vm_of $name 'd["trouble"]["capture"]')
has "the capture" '^n1: /.* has screen\.p.. and core$' "$capture"
read -r _ directory _ <<<"$capture"
equal "who may read it" "700 root 600 root" "$(lab exec n1 stat -c '%a %U' "$directory" "$directory/core" | xargs)"
has "the core" ELF "$(lab exec n1 head -c 4 "$directory/core")"
lab exec n1 rm -r "$directory"
