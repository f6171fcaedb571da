# shellcheck shell=bash disable=SC2016
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases about the waiting updates of a node.

# The node gets its own package lists, in which passwd has a newer version.
offer_update() { # NODE
	lab exec "$1" sh -ec 'mkdir -p /var/lib/dpkg /var/lib/apt/lists/partial /var/cache/apt/archives/partial /var/repo
		mount -t tmpfs none /var/lib/dpkg
		mount -t tmpfs none /etc/apt
		record="Package: passwd\nArchitecture: all\nMaintainer: none\nDescription: none\n"
		printf "${record}Version: 1\nStatus: install ok installed\n" >/var/lib/dpkg/status
		printf "${record}Version: 2\nFilename: ./passwd.deb\nSize: 1\n" >/var/repo/Packages
		echo "deb [trusted=yes] file:/var/repo ./" >/etc/apt/sources.list
		apt-get -qq update'
}
