# shellcheck shell=bash disable=SC2154
# a migration really sends 66 GiB by TLS and arrives; to a node without the hook it is cancelled before 60 GiB
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh -n 2 --create
# limit: 7200
name=really-large
limit_s=3400
most=0

sent_mib() {
	lab exec "$1" virsh domjobinfo $name --rawstats | awk '$1 == "data_processed:" { print int($2 / 2^20) }'
}
# Sets $most. It returns when that many GiB are sent, or the migration is over.
sends() { # NODE GIB
	local now
	most=0
	while ((most < $2 * 1024)) && ! settled $name; do
		now=$(sent_mib "$1") || true
		((${now:-0} <= most)) || most=$now
		sleep 2
	done
	note "sent: $most MiB"
}
# The planted agent does not judge the passes, so the guest is copied again and again.
endless() { lab exec n1 "$@" /etc/lab/endless && lab exec n2 "$@" /etc/lab/endless; }

tell_own_load n1 n2
guest_mib=192 guest_options="tick.dirty_mb_s=600 tick.wss_mb=64" add_on $name n1
one_boot=$(boot $name)
done_ ctl vm set $name downtime=60s migration_timeout=2h
set_for_now migration.max_downtime_ms 1
endless touch

done_ ctl vm migrate $name n2 --no-wait
until_true "it is on its way" has_qemu n2 $name
sends n1 66
((most >= 66 * 1024)) || fail "the migration ended after $most MiB"
endless rm
until_true "it runs on n2" runs_on $name n2
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"

note "to a node without the hook"
lab exec n1 rm /etc/libvirt/hooks/qemu.d/clusterd
endless touch
done_ ctl vm migrate $name n1 --no-wait
until_true "it is on its way" has_qemu n1 $name
sends n2 60
((most > 50 * 1024 && most < 60 * 1024)) || fail "the migration ended after $most MiB"
has "the reason" 'more than 56 GiB over TLS' "$(ctl operation list)"
until_true "it stays on n2" runs_on $name n2
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
