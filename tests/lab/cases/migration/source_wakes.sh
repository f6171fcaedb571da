# shellcheck shell=bash disable=SC2154
# the source's libvirtd hangs in a migration, and may complete it after it was given up: the guest keeps its memory
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
name=source-wakes

# With the lab's short keepalive, libvirt would end the migration before the cluster does.
for node in n2 n3; do
	done_ lab exec $node sed -i 's/^keepalive_count = .*/keepalive_count = 600/' /etc/libvirt/{libvirtd,qemu}.conf
	lab service $node restart libvirtd
	until_true "libvirtd answers" lab exec $node virsh version
done
until_true "all are up" all_up
add_on $name n2
one_boot=$(boot $name)
set_for_now migration.bandwidth_mib_s 8

is_copying() { lab exec n2 virsh domjobinfo $name | grep 'Memory processed: .* MiB'; }
signal_cluster() { # NODE SIGNAL
	done_ lab exec "$1" sh -c "kill -$2"' $(cat /run/lab/clusterd.pid) $(pgrep -f "^[^ ]*clusterd-agent-vm")'
}
signal_agent() { done_ lab exec "$1" sh -c "kill -$2"' $(pgrep -f "^[^ ]*clusterd-agent-vm")'; } # NODE SIGNAL
signal_libvirtd() { done_ lab exec "$1" sh -c "kill -$2"' $(cat /run/lab/libvirtd.pid)'; } # NODE SIGNAL
gave_up() { (($(count_events stuck.drop-wanted) == $1)); } # TIMES
offers_stop() { [[ $(ctl status --json) == *"vm stop $name --force"* ]]; }

hang_in_migration() {
	done_ ctl vm migrate $name n3 --live --no-wait
	until_true "memory is being copied" is_copying
	signal_libvirtd n2 STOP
}

goes_on() { # NODE
	until_true "it is settled" settled $name
	until_true "all are up" all_up
	until_true "it runs" runs $name
	ticks_on $name
	equal "its boot" "$one_boot" "$(boot $name)"
	equal "its node" "$1" "$(owner $name)"
}

note "the destination drops an unfinished copy"
hang_in_migration
until_true "the migration has failed" happened vm.migration-failed
until_true "the copy is gone" no_qemu n3 $name
signal_libvirtd n2 CONT
goes_on n2

note "libvirt completes the migration before the destination acts, and before the source can cancel"
hang_in_migration
signal_agent n3 STOP
until_true "the source has given up" gave_up 2
signal_cluster n3 STOP
signal_cluster n2 STOP
signal_libvirtd n2 CONT
lab exec n2 virsh migrate-setspeed $name 1000 || true
until_true "the source has ended" no_qemu n2 $name
signal_cluster n2 CONT
signal_cluster n3 CONT
goes_on n3

note "the destination cannot decide, and a forced stop ends the wait"
set_for_now migration.bandwidth_mib_s 1000
done_ ctl vm migrate $name n2 --live
set_for_now migration.bandwidth_mib_s 8
hang_in_migration
signal_agent n3 STOP
until_true "the source has given up" gave_up 3
signal_libvirtd n3 STOP
signal_agent n3 CONT
signal_libvirtd n2 CONT
until_true "status offers the stop" offers_stop
note "$(ctl status)"
done_ ctl vm stop $name --force --no-wait
until_true "the source has ended" no_qemu n2 $name
signal_libvirtd n3 CONT
until_true "both copies are gone" is_off $name
until_true "all are up" all_up
