# shellcheck shell=bash disable=SC2154
# in a browser, a failed rehearsal shows the guest's screen
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# shellcheck disable=SC1091
. "$lab_home/lib/console.sh"
# shellcheck disable=SC1091
. "$lab_home/lib/backups.sh"

add_console_users n1
add_vault
add web1 --stopped
done_ ctl vm set web1 ready=agent
refused 1 'vm rehearsal-screen web1' ctl vm rehearse web1 --timeout 1s
in_browser rehearsal
