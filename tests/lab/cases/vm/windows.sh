# shellcheck shell=bash disable=SC2154
# --os windows, and a Windows that does not shut down: it is reported and saved, never powered off
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# The guests have no system, so that they hear no power button.
need_programs swtpm:swtpm swtpm_setup:swtpm-tools
guests+=(desk slow)
is_overdue() { [[ $(vm_of slow 'd["state"] == "stopping" and d.get("overdue")') == true ]]; }
genid_of() {
	lab exec "$(owner "$1")" virsh qemu-monitor-command "$1" \
		'{"execute":"query-vm-generation-id"}' | field 'd["return"]["guid"]'
}

note "a new machine"
refused 1 'windows' ctl vm add desk --os linux --disk shared:1M
echo drivers >"$lab_dir/shared/virtio-win.iso"
done_ ctl vm add desk --os windows --memory 64M --cpus 1 --disk shared:1M --stopped
rm "$lab_dir/shared/virtio-win.iso"
for part in 'enabled="yes" name="secure-boot"' localtime virtio-win.iso guest_agent tpm-crb \
	'<genid>[0-9a-f]' /.clusterd/tpm/; do
	has "its definition" "$part" "$(ctl vm dumpxml desk | tr "'" '"')"
done
done_ ctl vm remove desk --with-disks

note "it is reported, and a start takes the stop back"
done_ ctl vm add - --os windows --disk shared:1M --set stop_timeout=1s <<-END
	<domain type='$(domain_type)'><name>slow</name><memory unit='MiB'>32</memory><genid/>
	<os><type arch='x86_64' machine='pc'>hvm</type></os><features><acpi/></features></domain>
END
node=$(owner slow) genid=$(genid_of slow)
pid=$(qemu_pids "$node" slow)
done_ ctl vm stop slow --no-wait
until_true "it is overdue" is_overdue
happened vm.stop-overdue "vm slow" || fail "no event tells of it"
has "vm show" 'may be installing updates' "$(ctl vm show slow)"
done_ ctl vm start slow
until_true "it runs" runs slow
equal "its process" "$pid" "$(qemu_pids "$node" slow)"

note "a cluster stop saves it; afterwards it goes on shutting down, and --force ends that"
done_ ctl cluster stop --yes
equal "its phase" saved "$(vm_of slow 'd["phase"]')"
done_ ctl cluster start
until_true "it is overdue again" is_overdue
equal "its generation ID" "$genid" "$(genid_of slow)"

note "so does the shutdown of its node"
node=$(owner slow)
done_ ctl node drain "$node" --shutdown
until_true "it is overdue again" is_overdue
differ "its node" "$node" "$(owner slow)"
equal "the saves" 2 "$(count_events vm.saved-for-shutdown)"
done_ ctl node resume "$node"
done_ ctl vm stop slow --force
equal "what is said of it" "" "$(detail slow)"
done_ ctl vm clone slow desk --stopped
equal "the mark of its clone" true "$(vm_of desk 'd["is_windows"]')"
done_ ctl vm remove slow,desk --with-disks --yes
