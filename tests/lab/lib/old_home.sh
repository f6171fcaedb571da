# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases of vm import --warm: a guest of plain libvirt on n2, which is its old home.
# The case sets $name, $source, and $from, the node on which clusterctl runs.
shared=$lab_dir/shared
images=/var/lib/libvirt/images
need_programs qemu-img:qemu-utils qemu-io:qemu-utils qemu-nbd:qemu-utils

old() { lab exec n2 "$@"; }
old_virsh() { old virsh -q "$1" "$name" "${@:2}"; }
warm_with() { # DIRECTORY-OF-SSH SOURCE GUEST OPTION...
	lab exec "$from" env PATH="$1:$PATH" "$LAB_BUILD/clusterctl/clusterctl" vm import --warm "${@:2}"
}
warm() { warm_with "$scratch/client" "$source" "$name" "$@"; }

# The guest has a qcow2 disk with its canary, and a raw one whose last block is short.
define_old_guest() {
	guests+=("$name")
	done_ old mkdir -p $images
	done_ old qemu-img create -q -f qcow2 $images/a.qcow2 64M
	done_ old qemu-io -c 'write -P 1 1M 8M' $images/a.qcow2
	done_ old dd if=/dev/urandom of=$images/b.raw bs=512 count=4099
	lab guest "$name" | sed "s|/clusterstorage/disks/$name.raw|$images/a.qcow2|; s|type='raw'|type='qcow2'|
		s|<controller type='usb'|<disk type='file'><driver type='raw' cache='none'/><source file='$images/b.raw'/>\
			<target dev='vdb' bus='virtio'/></disk><interface type='user'><mac address='52:54:00:12:34:56'/>\
			<model type='virtio'/><address type='pci' slot='9'/></interface>&|" >"$scratch/$name.xml"
	done_ old virsh define /dev/stdin <"$scratch/$name.xml"
}

# virsh destroy kills a QEMU that is slow to end, which then has not stored its lists of changes.
is_shut_off() { old_virsh domstate | grep 'shut off'; }
stop_old_guest() {
	done_ old kill -TERM "$(qemu_pids n2 "$name")"
	until_true "it is off" is_shut_off
}

# Writes through the guest's QEMU, as the guest does.
old_write() { # DISK-NUMBER QEMU-IO-COMMAND
	equal "QEMU's answer to $2" "" "$(old_virsh qemu-monitor-command --hmp \
		"qemu-io -d /machine/peripheral/virtio-disk$1/virtio-backend \"$2\"" | tr -d '\r\n')"
}

pass() { # OPTION...
	warm --json "$@" >"$scratch/pass" 2>"$scratch/said" || fail "the pass failed: $(cat "$scratch/said")"
	cat "$scratch/said"
}
of_pass() { field "d['warm']['disks'][$1]['$2']" <"$scratch/pass"; } # DISK-NUMBER FIELD

size_of() { old qemu-img info -f "$1" --output=json "$2" | field 'd["virtual-size"]'; } # FORMAT PATH
same_disk() { # FORMAT IMAGE COPY
	done_ old qemu-img compare -f "$1" -F "${3##*.}" "$images/$2" "/clusterstorage/$3"
	equal "the size of $3" "$(size_of "$1" "$images/$2")" "$(size_of "${3##*.}" "/clusterstorage/$3")"
}

forget_old_guest() {
	done_ old_virsh undefine --checkpoints-metadata --snapshots-metadata --nvram
	done_ old rm -r $images
	rm -rf "${shared:?}/$name"
}

# Lets root of n1 into n2 as the host "old". /root is the machine's, so ssh gets its settings by an option.
start_sshd() {
	need_programs sshd:openssh-server ssh:openssh-client
	done_ ssh-keygen -q -t ed25519 -N '' -f "$scratch/host"
	done_ ssh-keygen -q -t ed25519 -N '' -f "$scratch/user"
	echo "[10.77.0.2]:2222 $(cat "$scratch/host.pub")" >"$scratch/known"
	mkdir -p "$scratch/bin" "$scratch/client"
	printf '%s\n' "Host old" "HostName 10.77.0.2" "IdentityFile $scratch/user" "IdentitiesOnly yes" "BatchMode yes" \
		"UserKnownHostsFile $scratch/known" >"$scratch/ssh_config"
	printf '%s\n' '#!/bin/sh' "exec /usr/bin/ssh -F $scratch/ssh_config \"\$@\"" >"$scratch/client/ssh"
	chmod 755 "$scratch/client/ssh"
	printf '%s\n' "ListenAddress 10.77.0.2:2222" "HostKey $scratch/host" "AuthorizedKeysFile $scratch/user.pub" \
		"StrictModes no" "PasswordAuthentication no" "KbdInteractiveAuthentication no" "PidFile /run/sshd.pid" \
		"SetEnv PATH=$scratch/bin:/usr/bin:/bin" >"$scratch/sshd_config"
	done_ old mkdir -p /run/sshd
	# sed gives the node a file of its own in place of the link to the machine's.
	old id sshd >/dev/null 2>&1 || done_ old sed -i '1a sshd:x:990:65534::/run/sshd:/bin/false' /etc/passwd
	done_ old "$(command -v sshd)" -f "$scratch/sshd_config" -E "$scratch/sshd.log"
	until_true "sshd answers" lab exec n1 "$scratch/client/ssh" -p 2222 root@old true
}
