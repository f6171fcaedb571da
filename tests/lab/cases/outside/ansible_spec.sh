# shellcheck shell=bash disable=SC2154
# a new play with all resources passes --check, is applied, and then changes nothing; drift of disks and cards is mended
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh
. "$lab_home/lib/ansible.sh"

play() { # FILE OPTION...
	with_ansible ansible-playbook --diff -e "folder=$gate_dir scratch=$scratch" "$lab_home/lib/$1" "${@:2}" | tee "$scratch/said" ||
		fail "$* has failed"
	equal "secrets in the output" "" "$(grep hush "$scratch/said" || true)"
}
files() { find "$scratch/data" -type f -not -path "$scratch/data/.*"; }

mkdir "$scratch/data" "$scratch/lost"
head -c 3M /dev/urandom >"$scratch/tools.iso"
ln "$scratch/tools.iso" "$scratch/hush-link.iso"
add_bridge_for_switch br-play
done_ ctl fence remove bmc-n3
done_ with_ansible ansible-doc clusterd.cluster.{api_key,backup_policy,channel,command,fence_device,image,restore_point,rule,snapshot}
done_ with_ansible ansible-doc clusterd.cluster.{network,switch}

play ansible_new.yml --check -vvv
has "the check" "ok=14 +changed=14 " "$(<"$scratch/said")"
has "the diff of a new VM" '"size_mib": 16' "$(<"$scratch/said")"
equal "what the check has made" "[] [] " "$(ctl vm list --json) $(ctl notify list --json) $(files)"
play ansible_new.yml
has "the first run" "ok=14 +changed=14 " "$(<"$scratch/said")"
done_ cmp "$scratch/tools.iso" "$scratch/data/iso/tools.iso"
play ansible_new.yml
has "the second run" "ok=14 +changed=0 " "$(<"$scratch/said")"
done_ lab exec n3 busybox httpd -p 10.77.0.3:8080 -h "$scratch"
play ansible_reports.yml -vvv
has "the warning about a new secret" "the secrets of hook were not sent" "$(<"$scratch/said")"
play ansible_drift.yml -e server=http://10.77.0.3:8080
equal "files that are left" "" "$(files)"
stop_gates
