# shellcheck shell=bash disable=SC2154
# in a browser, a VM's history is read and exported, a VM is found, and a warning is acknowledged
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# shellcheck disable=SC1091
. "$lab_home/lib/console.sh"
# shellcheck disable=SC1091
. "$lab_home/lib/spec.sh"
add_bridges
add_console_users n1
name=shop
done_ apply '"power": "stopped", "memory_mib": 64, "vcpus": 1, "firmware": "bios", "disks": [], "nics": [{"bridge": "br7"}]'

in_browser history
