# shellcheck shell=bash disable=SC2154
# dpkg installs Corosync again below a mounted GFS2, with the real systemd: nothing is restarted
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: storage
# limit: 1200
#
# Nodes of the lab have no systemd, so a server of tests/package runs within one, on its kernel.
top=$lab_home/../..
limit_s=600
# shellcheck disable=SC2016	# the node's shell expands it
server() { lab exec n1 sh -c 'exec nsenter -t "$(pgrep -ox systemd)" -a -- sh -ec "$0"' "$1"; } # SCRIPT
daemons() { server 'systemctl show -P MainPID corosync dlm' | xargs; }
update='dpkg --admindir=/run/dpkg --force-depends --force-confold -i /run/packages/corosync_*.deb'
writes() { done_ server "echo $1 >/mnt/$1 && sync /mnt/$1"; }

done_ "$lab_home/vmlab" -d "$lab_dir" up -n 1 --bare --unconfined --storage --lun-size 256
given=$lab_dir/shared/packages
mkdir "$given"
done_ env -C "$given" apt-get download corosync
dpkg -s corosync >"$given/status"
cp "$top"/{agents/hold-restarts,debian/dpkg.cfg} "$lab_dir"/nodes/n1/etc/{corosync/{corosync.conf,authkey},dlm/dlm.conf} "$given"
for service in dlm corosync libvirtd; do
	done_ lab service n1 stop $service
done
done_ lab exec n1 sh -c 'iscsiadm -m discovery -t sendtargets -p 10.79.0.254 && iscsiadm -m node -p 10.79.0.254:3260 --login'
until_true "the LUN is there" lab exec n1 test -b /dev/sda

note "systemd runs Corosync and DLM, and GFS2 is mounted"
done_ lab exec n1 sh -c "mkdir /run/server && setsid -f unshare --mount --pid --uts --ipc --cgroup --fork \
	$top/tests/package/machine /run/server /clusterstorage/shared/packages n1 >/var/log/server.log 2>&1"
until_true "systemd is up" server 'systemctl is-active basic.target'
done_ server 'mount -o remount,rw /sys
	mkdir /run/dev; mount -t devtmpfs dev /run/dev; mkdir /dev/misc; ln -s /run/dev/dlm* /dev/misc
	cd /run/packages; cp corosync.conf authkey /etc/corosync; install -D dlm.conf /etc/dlm/dlm.conf
	mkdir -p /run/dpkg/updates /run/dpkg/info /etc/systemd/system/dlm.service.d; cp status /run/dpkg
	printf "[Service]\nExecStartPre=\n" >/etc/systemd/system/dlm.service.d/loaded.conf
	install -D hold-restarts /usr/libexec/clusterd/clusterd-hold-restarts; cp dpkg.cfg /etc/dpkg/dpkg.cfg.d/clusterd
	systemctl daemon-reload; systemctl start dlm'
done_ server "mkfs.gfs2 -K -O -j 1 -J 8 -p lock_dlm -t $(sed -n 's/^name=//p' "$lab_dir/settings"):data1 /run/dev/sda
	mount -t gfs2 /run/dev/sda /mnt"
writes before
before=$(daemons)

done_ server "$update"
equal "the processes of Corosync and DLM" "$before" "$(daemons)"
writes after
equal "what asks for a reboot" corosync "$(server 'cat /run/reboot-required.pkgs')"
equal "holds" "" "$(server 'find /run/systemd/system -name "clusterd-hold-*"')"

note "without the hold, the same command takes the lock manager from below the file system"
done_ server "rm /etc/dpkg/dpkg.cfg.d/clusterd; setsid -f $update >/dev/null 2>&1"
until_true "DLM is stopped" server 'systemctl is-active dlm | grep -xE "deactivating|failed|inactive"'
