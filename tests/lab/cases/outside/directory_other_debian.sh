# shellcheck shell=bash disable=SC2154
# the case directory, with the sssd, sshd and Cockpit of the other Debian on the node that users log in to
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh -n 2 --vault --other-debian n1
# setup: debian
# limit: 900
# shellcheck disable=SC1091
. "$lab_home/lib/directory.sh"
type_the_guide
