# shellcheck shell=bash disable=SC2154
# systemd switches a machine off: its VMs leave before anything that they need is stopped
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
#
# The node's own services go on as ever; systemd is told of others by their names, which only write
# down when they are stopped, and whether the VM was still here then. It knows no unit but these and
# those by which it ends: what else a machine does when it boots, such as to empty /tmp, would be
# done to this one. It unmounts nothing, for file systems that none of its units mounted are in no
# order.
program=$(sed -n 's/^ExecStop=\([^ ]*\).*/\1/p' "$LAB_BUILD/clusterd/clusterd-drain.service")
# shellcheck disable=SC2016	# the inner shell expands it
boot='
	set -e
	(($$ == 1))
	mkdir -p /run/programs /run/units /run/systemd
	cp "$1/clusterctl/clusterctl" "/run/programs/${2##*/}"
	cd /run/units
	cp "$1/clusterd/clusterd-drain.service" .
	for name in shutdown.target final.target poweroff.target systemd-poweroff.service; do
		sed "s/umount.target//" "/usr/lib/systemd/system/$name" >$name
	done
	for name in libvirtd corosync clusterd iscsid; do
		cat >$name.service <<-END
			[Service]
			Type=oneshot
			RemainAfterExit=yes
			ExecStart=/bin/true
			ExecStop=/bin/sh -c "echo $name \$\$(virsh -q list | grep -c leaver) >>/run/stopped"
		END
	done
	echo "[Unit]" | tee sysinit.target >basic.target	# an empty one is masked
	cat >lab.target <<-END
		[Unit]
		Wants=clusterd-drain.service libvirtd.service corosync.service clusterd.service iscsid.service
	END
	mount -t overlay overlay -o "lowerdir=/run/programs:${2%/*}" "${2%/*}"
	for place in /tmp /var/tmp /run/systemd /usr/lib/systemd/system-generators; do
		mount -t tmpfs tmpfs $place
	done
	export container=lab SYSTEMD_UNIT_PATH=/run/units
	exec /lib/systemd/systemd --system --unit=lab.target'
systemd() { lab exec n1 pgrep -x systemd; }
is_ready() { lab exec n1 nsenter -t "$(systemd)" -a /usr/bin/systemctl is-active clusterd-drain.service; }
has_ended() { ! systemd; }

add_on leaver n1
lab exec n1 unshare --pid --fork --mount --mount-proc bash -c "$boot" boot "$LAB_BUILD" "$program" \
	>"$scratch/systemd" 2>&1 &
until_true "the unit is active" is_ready
equal "where the VM is while the machine runs" n1 "$(owner leaver)"
lab exec n1 nsenter -t "$(systemd)" -a /usr/bin/systemctl start --no-block poweroff.target
until_true "systemd has ended" has_ended
equal "services that were stopped, and guests that were there then" \
	"clusterd 0 corosync 0 iscsid 0 libvirtd 0" "$(lab exec n1 sort /run/stopped | xargs)"
[[ $(owner leaver) != n1 ]] || fail "leaver is on n1 still"
ticks_on leaver
equal "boots of leaver" 1 "$(boots leaver)"
