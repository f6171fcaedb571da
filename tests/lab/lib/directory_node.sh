# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of lib/directory.sh that runs inside a node. It installs Debian's packages there, and leaves the machine as it is.

# Changes below that folder go to memory from now on. Mounts below it stay in place.
make_writable() { # FOLDER LOWER [FOLDER OF THE NODE'S OWN...]
	local layer=/run/layer$1 own
	mkdir -p "$layer"/{upper,work,all}
	mount -t overlay -o "lowerdir=$2,upperdir=$layer/upper,workdir=$layer/work" layer "$layer/all"
	for own in "${@:3}"; do
		if [[ -d $own ]]; then
			mkdir -p "$layer/all${own#"$1"}"
		elif ! mountpoint -q "$own"; then
			cp --remove-destination -p "$own" "$layer/all${own#"$1"}"
			continue
		fi
		mount --rbind "$own" "$layer/all${own#"$1"}"
	done
	mount --rbind "$layer/all" "$1"
}

become_installable() {
	local own
	mapfile -t own < <(findmnt -rno TARGET | grep '^/usr/')
	make_writable /usr /usr "${own[@]}"
	mapfile -t own < <(find /etc -mindepth 1 -maxdepth 1 ! -type l)
	make_writable /etc /.machine-etc "${own[@]}"
	# No package starts its service, or renews the index of the manuals.
	printf '#!/bin/sh\nexit 101\n' | install /dev/stdin /usr/sbin/policy-rc.d
	: >/var/lib/dpkg/triggers/File
	rm -f /etc/ssh/ssh_host_*
}

# lib/directory.sh has fetched the packages.
apt() { # install PACKAGE...
	local IFS=+
	DEBIAN_FRONTEND=noninteractive dpkg --force-unsafe-io --force-confmiss --force-confnew -i "/var/debs/${*:2}"/*.deb \
		>>/var/log/apt.log 2>&1 || { tail -n 20 /var/log/apt.log >&2 && return 1; }
}

end_process() { # PID FILE
	local pid
	pid=$(<"$1")
	kill "$pid"
	tail --pid "$pid" -s 0.1 -f /dev/null
}

systemctl() {
	[[ $* == "restart sssd" ]] || { command systemctl "$@"; return; }
	[[ ! -e /run/lab/sssd.pid ]] || end_process /run/lab/sssd.pid
	setsid sssd -i --logger=files </dev/null >>/var/log/sssd.log 2>&1 &
	echo $! >/run/lab/sssd.pid
}

# The password of the directory's administrator cannot be typed in a test.
ldapmodify() { command ldapmodify "${@/#-W/-wadmin}"; }

serve_directory() {
	debconf-set-selections <<-END
		slapd slapd/domain string example.org
		slapd slapd/password1 password admin
		slapd slapd/password2 password admin
	END
	apt install slapd ldap-utils
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ldap.example.org \
		-addext subjectAltName=DNS:ldap.example.org -keyout /etc/ldap/key.pem -out /etc/ldap/cert.pem
	mkdir -p /run/slapd
	ulimit -n 1024
	slapd -h 'ldapi:/// ldaps:///' -F /etc/ldap/slapd.d
	until ldapwhoami -x -H ldapi:///; do sleep 0.1; done
	ldapmodify -Y EXTERNAL -H ldapi:/// <<-END
		dn: cn=config
		changetype: modify
		add: olcTLSCertificateKeyFile
		olcTLSCertificateKeyFile: /etc/ldap/key.pem
		-
		add: olcTLSCertificateFile
		olcTLSCertificateFile: /etc/ldap/cert.pem
	END
	end_process /run/slapd/slapd.pid
	slapd -h 'ldapi:/// ldaps:///' -F /etc/ldap/slapd.d
}

change_directory() { ldapmodify -a -x -H ldapi:/// -D cn=admin,dc=example,dc=org -W; }

serve_ssh() {
	ssh-keygen -A
	mkdir -p /run/sshd
	# The penalties of newer versions would lock the case out after its wrong passwords.
	printf 'PasswordAuthentication yes\nPermitRootLogin yes\n' >/etc/ssh/sshd_config.d/00-lab.conf
	! sshd -T | grep -q '^persourcepenalties' || echo 'PerSourcePenalties no' >>/etc/ssh/sshd_config.d/00-lab.conf
	/usr/sbin/sshd -E /var/log/sshd.log
}

# Cockpit 337 needs a system bus, and reaches cockpit-session through a socket.
prepare_cockpit() {
	mkdir -p /run/dbus /run/cockpit
	[[ -e /usr/lib/systemd/system/cockpit-session.socket ]] || return 0
	dbus-daemon --system --fork
	setsid -f systemd-socket-activate --listen /run/cockpit/session --accept --inetd /usr/lib/cockpit/cockpit-session \
		</dev/null >>/var/log/cockpit-session.log 2>&1
}

ssh_with() { # PASSWORD ARGUMENT OF ssh...
	# shellcheck disable=SC2016
	printf '#!/bin/sh\necho "$PASSWORD"\n' | install /dev/stdin /usr/local/bin/askpass
	PASSWORD=$1 SSH_ASKPASS=askpass SSH_ASKPASS_REQUIRE=force ssh -F none -o StrictHostKeyChecking=no \
		-o UserKnownHostsFile=/dev/null -o PreferredAuthentications=password -o NumberOfPasswordPrompts=1 \
		-o LogLevel=error "${@:2}"
}
