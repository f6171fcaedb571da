# shellcheck shell=bash disable=SC2154
# doc/directory.md with slapd, TOTP, sssd, sshd and Cockpit's login: a VM's owner repairs it, and gets no shell
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh -n 2 --vault
# limit: 900
# shellcheck disable=SC1091
. "$lab_home/lib/directory.sh"
type_the_guide
