# shellcheck shell=bash disable=SC2154
# Debian fails its rehearsal with a broken fstab, boot loader or a passphrase prompt; a healthy one is forecast
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh --emulated
# limit: 2400
need_programs genisoimage:genisoimage mmdebstrap:mmdebstrap
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/debian_guest.sh"
. "$lab_home/lib/rehearsal.sh"
name=db1

agent() { lab exec "$(owner $name)" virsh qemu-agent-command $name --timeout 120 "$1"; }
has_exited() { agent '{"execute": "guest-exec-status", "arguments": {"pid": '"$1"'}}' | tee "$scratch/exec" | grep '"exited":true'; }
in_guest() { # SCRIPT
	local pid
	pid=$(agent '{"execute": "guest-exec", "arguments": {"path": "/bin/sh", "arg": ["-e"],
		"input-data": "'"$(base64 -w 0 <<<"$1")"'"}}' | field 'd["return"]["pid"]')
	until_true "the guest has run its script" has_exited "$pid"
	equal "the status of that script" 0 "$(field 'd["return"]["exitcode"]' <"$scratch/exec")"
}

# The guest gets twice the time of its healthy boot. Each fault must leave another picture.
fails_with() { # WHAT PLANT REPAIR
	note "$1"
	in_guest "$2"
	refused 1 "vm rehearsal-screen $name" ctl vm rehearse $name --timeout "$((2 * boot_ms))ms"
	has_failed_with_screen $name
	cp "$lab_dir/shared/screen.png" "$lab_dir/screen-${1// /-}.png"
	in_guest "$3"
}
is_ready_again() { ctl incident list --json | field 'd[-1]["vms"][0]["ready_ms"]' | grep -vx 0; }

via=n1
wire_guests
add_vault
add_debian_template debian
done_ ctl vm clone debian $name --linked --stopped --cloud-init user=admin,ip="$guest_address"/24
done_ ctl vm set $name prefer=n3,n2
done_ ctl vm start $name
await_database $name
until_true "its guest agent answers" has_agent $name
done_ ctl vm set $name ready=agent
# The image writes only to its serial port, and ignores /etc/fstab.
in_guest 'touch /etc/cloud/cloud-init.disabled
	sed -i "s/console=ttyS0/console=tty0/" /boot/grub/grub.cfg
	rm /etc/systemd/system-generators/systemd-fstab-generator'

note "the healthy guest passes"
done_ ctl vm rehearse $name --timeout 15m
boot_ms=$(rehearsal_of $name boot_ms)

fails_with "a broken fstab" \
	'echo "/dev/disk/by-label/gone /srv ext4 x-systemd.device-timeout=1s 0 0" >/etc/fstab' 'rm /etc/fstab'
fails_with "a broken boot loader" 'mv /boot/grub /boot/away' 'mv /boot/away /boot/grub'
# systemd-cryptsetup asks in this way, and at this point of the boot.
fails_with "a passphrase prompt" 'cd /etc/systemd/system
	printf "%s\n" [Unit] DefaultDependencies=no Before=sysinit.target [Service] Type=oneshot StandardInput=tty \
		"ExecStart=systemd-ask-password --timeout=0 \"Please enter passphrase for disk data:\"" >unlock.service
	mkdir -p sysinit.target.requires
	ln -s ../unlock.service sysinit.target.requires/' 'rm /etc/systemd/system/sysinit.target.requires/unlock.service; sync'
equal "the number of different pictures" 3 "$(sha256sum "$lab_dir"/screen-*.png | cut -c 1-64 | sort -u | wc -l)"

# The load of the machine changes, so the forecast comes from a rehearsal just before the failure.
note "the repaired guest passes, and fails over to the node of that rehearsal"
done_ ctl vm rehearse $name --timeout 15m
equal "the warnings about rehearsals" 0 "$({ ctl status --json || true; } | field 'len(d["failed_rehearsals"])')"
boot_ms=$(rehearsal_of $name boot_ms)
forecast_ms=$(ctl survives --show node/n3 --json | field 'd["failures"][0]["vms"][0]["outage"]["expected_ms"]' || true)
until_true "the snapshot of the backup is merged" is_tidy $name
may_fence n3
failed_ms=$((${EPOCHREALTIME//./} / 1000))
lab cut n3
limit_s=900 until_true "the guest is ready again" is_ready_again
equal "its node" "$(rehearsal_of $name node_name)" "$(owner $name)"
outage_ms=$(($(ctl incident list --json | field 'd[-1]["lost_ms"] + d[-1]["vms"][0]["ready_ms"]') - failed_ms))
note "boot: rehearsed $boot_ms ms, real $(vm_of $name 'd["start_times"]["boot_ms"][-1]') ms"
note "outage: forecast $forecast_ms ms, real $outage_ms ms, error $((100 * (forecast_ms - outage_ms) / outage_ms)) %"
lab join n3
boot_all
