# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# doc/directory.md, typed as it stands. slapd runs on the lab's plain machine, and sssd, sshd and Cockpit on the nodes.
# The packages of sssd would change this machine's PAM and NSS, so they are fetched, and installed only in the nodes.

# shellcheck disable=SC1091
. "$lab_home/lib/console.sh"
need_programs openssl:openssl systemd-socket-activate:systemd

guide=$lab_home/../../doc/directory.md
export DIRECTORY_TOKENS=$scratch

on() { lab exec "$1" bash -ec "exec 3>&-; . $lab_home/lib/directory_node.sh; ${*:2}"; } # NODE SCRIPT...
commands_of() { sed -n "/^## $1\$/,/^## /{s/^    //p;/^\$/p}" "$guide"; }                # HEADING
type_on() { note "on $1: $2" && on "$1" "$(commands_of "$2")"; }                         # NODE HEADING

# The root of a node's Debian; it is empty for this machine's.
root_of() {
	# shellcheck disable=SC1091
	(. "$lab_dir/settings" && [[ " $other_nodes " != *" $1 "* ]] || echo "$other_root")
}

fetch_packages() { # NODE PACKAGE...
	local root debs IFS=+
	root=$(root_of "$1") debs=$lab_dir/nodes/$1/var/debs/${*:2}
	mkdir -p "$debs/partial"
	apt-get -qq install --download-only --reinstall --no-install-recommends -o "Dir::Cache::archives=$debs" \
		-o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o Debug::NoLocking=yes -o APT::Sandbox::User=root \
		-o "Dir::State=$root/var/lib/apt" -o "Dir::State::status=$root/var/lib/dpkg/status" \
		-o "Dir::Etc::sourcelist=$root/etc/apt/sources.list" -o "Dir::Etc::sourceparts=$root/etc/apt/sources.list.d" \
		"${@:2}" || fail "apt cannot fetch $*; run apt-get update"
}

make_installable() { # NODE
	local root
	root=$(root_of "$1")
	mkdir -p "$lab_dir/nodes/$1/var/cache"
	cp -a "$root"/var/lib/{dpkg,pam} "$lab_dir/nodes/$1/var/lib"
	cp -a "$root/var/cache/debconf" "$lab_dir/nodes/$1/var/cache"
	done_ on "$1" become_installable
}

# Each password is the user's name with "-pw". mallory is in no chosen group, and tom gets no token.
start_directory() {
	local user id=1500100
	make_installable vault
	fetch_packages vault slapd ldap-utils
	done_ on vault serve_directory
	{
		printf 'dn: ou=people,dc=example,dc=org\nobjectClass: organizationalUnit\n\n'
		for user in alice carol mallory tom; do
			printf '%s\n' "dn: uid=$user,ou=people,dc=example,dc=org" objectClass:\ {account,posixAccount} "cn: $user" \
				"uidNumber: $((++id))" "gidNumber: 1500000" "homeDirectory: /home/$user" "loginShell: /bin/bash" \
				"userPassword: $user-pw" ""
		done
		printf '%s\n' "dn: cn=staff,dc=example,dc=org" "objectClass: posixGroup" "gidNumber: 1500000" "" \
			"dn: cn=dba,dc=example,dc=org" "objectClass: posixGroup" "gidNumber: 1500001" memberUid:\ {alice,tom} "" \
			"dn: cn=node-admins,dc=example,dc=org" "objectClass: posixGroup" "gidNumber: 1500002" "memberUid: carol"
	} | on vault change_directory >/dev/null
	type_on vault "Turn on one-time codes in the directory"
	for user in alice carol mallory; do
		on vault "$(commands_of "Give a user a token" | sed "s/^user=alice/user=$user/")" |
			grep ^otpauth: >"$DIRECTORY_TOKENS/$user"
	done
}

# The node gets the files of the packages clusterd and clusterd-console, and of a server's own installation.
install_node() { # NODE
	local node=$1 packages=(openssh-server openssh-client cockpit-ws cockpit-bridge cockpit-system dbus-daemon dbus-system-bus-common)
	make_installable "$node"
	fetch_packages "$node" "${packages[@]}"
	# shellcheck disable=SC2046	# these are words
	fetch_packages "$node" $(sed -n 's/^    apt install //p' "$guide")
	note "installing on $node"
	on "$node" "apt install ${packages[*]}
		cp -a $scratch/stage/usr/. /usr
		install -D $LAB_BUILD/frontends/shell/clusterd-shell /usr/libexec/clusterd/clusterd-shell
		install $LAB_BUILD/clusterctl/clusterctl /usr/bin
		cp -r $lab_dir/console/dist /usr/share/cockpit/clusterd
		echo 10.99.0.3 ldap.example.org >>/etc/hosts
		useradd --no-create-home --home-dir / --shell /bin/bash lena
		groupadd -f clusterd; usermod -aG clusterd lena
		printf '%s\n' root:root-pw lena:lena-pw | chpasswd
		serve_ssh; prepare_cockpit"
	lab exec vault cat /etc/ldap/cert.pem | on "$node" 'mkdir -p /etc/ldap; cat >/etc/ldap/example-ca.pem'
}

password_of() { "$lab_home/lib/directory_password.py" "$1"; } # USER
ssh_as() { on n2 ssh_with "${@@Q}" </dev/null; } # PASSWORD ARGUMENT OF ssh...
knows() { lab exec "$1" id "$2"; }               # NODE USER
verdict() { # CHECK
	{ ctl validate system --json || true; } |
		field "[c['result'] + ' ' + c['detail'] for c in d['checks'] if c['check'] == 'system.$1'][0]"
}
change_sssd() { # SCRIPT OF sed
	done_ on n1 "sed -i '$1' /etc/sssd/sssd.conf; systemctl restart sssd"
	until_true "sssd answers again" knows n1 carol
}

# SSH on n1 takes the user's password and code, and still refuses the login.
account_is_refused() { # USER ARGUMENT OF ssh...
	lab exec n1 truncate -s 0 /var/log/sshd.log
	refused 255 '' ssh_as "$(password_of "$1")" -l "$@"
	until_true "PAM has refused $1" lab exec n1 grep "denied for user $1 by PAM account" /var/log/sshd.log
}

check_ssh() {
	local password
	note "SSH wants the code, and takes it once in the whole cluster"
	refused 255 'Permission denied' ssh_as carol-pw carol@n1 true
	password=$(password_of carol)
	# shellcheck disable=SC2016	# her shell expands these
	equal "carol's shell" "carol bash" "$(ssh_as "$password" carol@n1 'echo $(id -un) $0')"
	refused 255 'Permission denied' ssh_as "$password" carol@n2 true
	done_ ssh_as "$(password_of carol)" carol@n2 true
	refused 255 'Permission denied' ssh_as tom-pw tom@n1 true
	account_is_refused mallory n1 true
	equal "secrets that anybody can read" "" \
		"$(lab exec vault ldapsearch -xLLL -H ldapi:/// -b dc=example,dc=org uid=alice oathSecret | sed 1d)"

	note "a confined user gets no command, no files and no forwarded port"
	has "a port that is forwarded for carol" '^SSH-2' "$(ssh_as "$(password_of carol)" -W n2:22 carol@n1)"
	account_is_refused alice n1 true
	account_is_refused alice -s n1 sftp
	account_is_refused alice -W n2:22 n1
	refused 126 'has no shell' lab exec n1 su alice -c true
}

check_warnings() {
	equal "logins by the guide" "pass " "$(verdict directory)"
	equal "shells by the guide" "pass " "$(verdict scoped-shell)"
	has "a grant to a user with a shell" 'Warning: user:carol .*n1, n2: .*as a member of node-admins' \
		"$(ctl access grant user:carol owner --vms tag=db 2>&1)"
	has "validate" '^warn n1, n2: user:carol: carol has a shell' "$(verdict scoped-shell)"
	done_ ctl access revoke user:carol
	has "a grant to a group of which she is a member" 'Warning: group:staff .*carol has a shell' \
		"$(ctl access grant group:staff owner --vms tag=db 2>&1)"
	done_ ctl access revoke group:staff

	change_sssd 's/^access_provider\|^override_shell/#&/'
	has "an open directory" '^warn n1: example.org: all of its users may log in' "$(verdict directory)"
	has "shells from the directory" '^warn n1: group:dba: the users of example.org get a shell' "$(verdict scoped-shell)"
	done_ ssh_as "$(password_of mallory)" mallory@n1 true
	change_sssd 's/^#//'
}

check_outage() {
	local password
	password=$(password_of carol)
	lab line cut
	done_ ssh_as root-pw root@n1 true
	done_ ssh_as lena-pw lena@n1 true
	refused 255 'Permission denied' ssh_as "$password" carol@n1 true
	done_ ctl vm set web1 priority=high
	lab line join
}

connect_nodes() {
	local node
	make -s -C "$LAB_BUILD" install-confined "DESTDIR=$scratch/stage" >/dev/null
	"$lab_home/../../frontends/console/bundle" "$lab_dir/console"
	start_directory
	for node in $(nodes); do
		install_node "$node"
		type_on "$node" "Confine users to the web page"
		type_on "$node" "Connect the nodes"
		until_true "$node knows alice" knows "$node" alice
	done
}

add_vms() {
	add_on web1 n1
	add_on db2 n1
	done_ ctl vm add db1 --stopped --memory 64M --cpus 1 --firmware bios --disk shared:8M --set owners=n1
	done_ ctl vm set db1,db2 tags=db
}

type_the_guide() {
	local said
	connect_nodes
	add_vms
	said=$(type_on n1 "Grant rights" 2>&1) || fail "the grants were refused: $said"
	[[ $said != *Warning* ]] || fail "the guide's grants were warned of: $said"

	check_ssh
	in_browser directory
	check_warnings
	check_outage
}
