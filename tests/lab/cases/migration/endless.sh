# shellcheck shell=bash disable=SC2154
# a guest that changes its memory as fast as it is copied: foretold, given up, or ended by a longer pause
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
name=endless
longer='the migration needs a pause of .*, more than downtime. allows'

# The guest writes five times as fast as it is copied, and its working set needs a pause of 4 s. With less than
# 26 MiB/s the agent would look ahead, and not begin.
guest_mib=256 guest_options="tick.dirty_mb_s=150 tick.wss_mb=96" add_on $name n1
set_for_now migration.xbzrle_percent 0
set_for_now migration.max_slowdown_percent 0
set_for_now migration.bandwidth_mib_s 28
one_boot=$(boot $name)
has "the plan" "$longer" "$(ctl vm migrate $name n2 --plan 2>&1)"
equal "where it is after the plan" "running on n1" "$(vm_of $name 'd["state"] + " on " + d["owner_name"]')"
refused 1 "$longer" ctl vm migrate $name n2
until_true "it is settled" settled $name
equal "where it is" "running on n1" "$(vm_of $name 'd["state"] + " on " + d["owner_name"]')"

note "by a file, as is allowed"
done_ ctl vm set $name quick_if_needed=yes
before=$(ticks $name)
done_ ctl vm migrate $name n2
until_true "it ticks on n2" ticked_on $name n2 "$before"
equal "its boot" "$one_boot" "$(boot $name)"
happened vm.live-given-up "vm $name" || fail "no event says that the live migration was given up"
done_ ctl vm migrate $name n1

note "with a longer pause"
done_ ctl vm set $name quick_if_needed=no downtime=1m
has "the plan" "with a pause of .* at the end" "$(ctl vm migrate $name n2 --plan 2>&1)"
before=$(ticks $name)
done_ ctl vm migrate $name n2
until_true "it ticks on n2" ticked_on $name n2 "$before"
equal "its boot" "$one_boot" "$(boot $name)"
refused 1 'max_blackout must be a duration like' ctl vm set $name max_blackout=long
