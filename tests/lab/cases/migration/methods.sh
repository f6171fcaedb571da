# shellcheck shell=bash disable=SC2154
# memory goes by multifd where that is set, and by XBZRLE where whole pages are too many; plan and result say so
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 700
moves_by() { # NAME NODE METHOD
	local before one_boot
	before=$(ticks "$1") one_boot=$(boot "$1")
	done_ ctl vm migrate "$1" "$2"
	has "the result" "copied in .* by $3" "$(ctl operation list | grep "$1")"
	until_true "it ticks on $2" ticked_on "$1" "$2" "$before"
	equal "its boot" "$one_boot" "$(boot "$1")"
}

add_on methods-idle n1
has "the plan" 'using pre-copy, with a pause of [1-9][0-9.]* m*s' "$(ctl vm migrate methods-idle n2 --plan 2>&1)"
set_for_now migration.channels 3
has "the plan" 'using multifd over 3 channels' "$(ctl vm migrate methods-idle n2 --plan 2>&1)"
moves_by methods-idle n2 'multifd over 3 channels'
done_ ctl settings set migration.channels 0
moves_by methods-idle n1 pre-copy

note "a guest that changes a word in each page, twice as fast as pages are copied"
guest_mib=160 guest_options="tick.dirty_mb_s=12 tick.wss_mb=24" add_on methods-busy n1
# Whole pages would need 5 s. The link is so slow that a busy processor is not the limit.
done_ ctl vm set methods-busy downtime=2s
set_for_now migration.bandwidth_mib_s 5
set_for_now migration.xbzrle_percent 100
# QEMU samples 80 random pages of so small a guest, of which six change in a second: some samples find too few.
plans_xbzrle() { [[ $(ctl vm migrate methods-busy n2 --plan 2>&1) == *'using XBZRLE with a cache of'* ]]; }
until_true "the plan names XBZRLE" plans_xbzrle
# QEMU itself logs each limit that it is given.
done_ lab exec n1 virsh qemu-monitor-command methods-busy --hmp log trace:handle_qmp_command
moves_by methods-busy n2 XBZRLE
longest=$(grep -ao '"downtime-limit": *[0-9]*' "$lab_dir/nodes/n1/var/log/libvirt/qemu/methods-busy.log" |
	tr -dc '0-9\n' | sort -n | tail -n 1)
note "QEMU was allowed a pause of $longest ms"
((longest > 0 && longest <= 2000)) || fail "QEMU was allowed a pause of $longest ms"
