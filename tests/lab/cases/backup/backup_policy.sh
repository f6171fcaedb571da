# shellcheck shell=bash disable=SC2154
# a backup policy covers a later VM, its clone and its restore; a repeated spec costs no retention
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 2
# limit: 600
. "$lab_home/lib/spec.sh"
name=later
plan_of() { vm_of "$1" '"%(policy)s|%(schedule)s|%(keep)s|%(own_keep)s" % d["backup"]'; }
is_backed_up() { [[ $(vm_of $name 'bool(d["backup"]["last"] and not d["backup"]["job"])') == true ]]; }

mkdir "$lab_dir/store"
done_ ctl volume add store "dir:$lab_dir/store" --declared-shared --for backups
done_ ctl backup-policy set prod 'every 1m' --keep 12m

note "a VM that is added later is backed up"
done_ apply '"power": "stopped", "memory_mib": 64, "firmware": "bios", "tags": ["prod"], "disks": [{"volume": "shared", "size_mib": 4}]'
reads_back
limit_s=300 until_true "it has a backup" is_backed_up
done_ ctl backup-policy set prod 'sun 03:00'
has "the list" 'prod +sun 03:00 +12m .* 1$' "$(ctl backup-policy list)"

note "neither a clone nor a restore turns the policy into settings"
done_ ctl vm clone $name twin --stopped --set tags=prod
equal "the clone" 'prod|sun 03:00|12m|' "$(plan_of twin)"
done_ ctl vm backup now twin
done_ ctl vm remove twin --with-disks --yes
done_ ctl vm backup restore twin
equal "the restored VM" 'prod|sun 03:00|12m|' "$(plan_of twin)"

note "another hour keeps the retention, also when the spec is repeated"
own='"backup": {"schedule": "05:00", "keep": null, "store": null}'
has "the warning" 'former policy' "$(apply "$own" 2>&1)"
equal "a repeat" "" "$(changes "$own")"
done_ apply "${own/05/06}"
equal "the VM" '|06:00|3,7d,4w,12m|' "$(plan_of $name)"
