# shellcheck shell=bash disable=SC2154
# the web console in a browser: moves, a drain, a new VM and its screen, backups, roles, accessibility, 1,000 VMs
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh --create
# limit: 900
# shellcheck disable=SC1091
. "$lab_home/lib/console.sh"
# shellcheck disable=SC1091
. "$lab_home/lib/screens.sh"

add_console_users n1
# The plan of balance must not depend on what else this machine does.
tell_own_load n1 n2 n3
serve_screens
for node in $(nodes); do
	lab exec "$node" install -D /bin/true /etc/clusterd/notify.d/quiet
done
add_on web1 n1
add_on db1 n2
done_ ctl vm set web1,db1 prefer=
mkdir -p "$lab_dir/store"

CONSOLE_STORE=$lab_dir/store in_browser daily
in_browser replayed
