# shellcheck shell=bash disable=SC2154
# a VM that is restored, added again or switched back loses no restore point to a shorter retention
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1 --far 1
# limit: 600
. "$lab_home/lib/spec.sh"
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/sites.sh"
name=returning
not_today=$(LC_ALL=C date -d '3 days' '+%a 03:00' | tr '[:upper:]' '[:lower:]')
points() { ctl vm backup list $name --json | field '" ".join(p["point"] for p in d)'; }
back_up() { for _ in $(seq "$1"); do done_ ctl vm backup now $name; done; } # TIMES
remove() { done_ ctl vm remove $name --with-disks --yes; }

pair_sites
done_ apply '"power": "stopped", "memory_mib": 64, "firmware": "bios", "disks": [{"volume": "shared", "size_mib": 4}]'

note "a VM with the default retention is restored under a policy that keeps less"
back_up 2
earlier=$(points)
remove
done_ ctl backup-policy set '*' "$not_today" --keep 1
done_ ctl vm backup restore $name
back_up 2
has "its points" "^$earlier [^ ]*$" "$(points)"
plan=$(ctl vm backup now $name --plan 2>&1)
has "the plan" "do not expire, because its retention was 3,7d,4w then and is 1 now" "$plan"
has "the plan" "would remove these restore points: $(points | cut -d " " -f 3)\. " "$plan"

note "a second restore does not make that policy the VM's own choice"
remove
done_ ctl backup-policy remove '*'
has "the restore" "backup_keep=3,7d,4w, so" "$(ctl vm backup restore $name 2>&1)"

note "the VM's own retention applies to all points"
done_ ctl vm set $name backup_keep=1
back_up 1
oldest=$(points)
equal "its points" 1 "$(wc -w <<<"$oldest")"

note "an old point does not bring its shorter retention back"
done_ ctl vm set $name backup_keep=9
back_up 3
earlier=$(points)
remove
has "the restore" "backup_keep=9, so" "$(ctl vm backup restore $name "$oldest" 2>&1)"
equal "its retention" 9 "$(vm_of $name 'd["backup"]["own_keep"]')"

note "the points in another store count, too"
mkdir "$lab_dir/store"
done_ ctl volume add other "dir:$lab_dir/store" --declared-shared --for backups
done_ ctl vm set $name backup_to=other backup_keep=1
back_up 1
remove
has "the restore" "backup_keep=9, so" "$(ctl vm backup restore $name --from "$lab_dir/store" 2>&1)"

note "the store with the newest point goes first if the retentions together are too long"
back_up_to() { done_ ctl vm set $name "backup_to=$1" "backup_keep=$2" && back_up 1; } # STORE RETENTION
back_up_to other 9,168h
back_up_to '' 9,90d
remove
has "the restore" "Warning: it gets backup_keep=9,90d, " "$(ctl vm backup restore $name 2>&1)"
back_up_to other 9,168h
remove
has "the restore" "Warning: it gets backup_keep=9,168h, " "$(ctl vm backup restore $name 2>&1)"
back_up_to '' 9
done_ ctl volume remove other --yes
earlier=$(points)

note "a VM that is added again has no settings, like one whose restore was killed"
ctl vm dumpxml $name >"$scratch/$name.xml"
done_ ctl vm remove $name --yes
done_ ctl vm add - --stopped <"$scratch/$name.xml"
has "the plan" "its retention was 9 then" "$(ctl vm backup now $name --plan 2>&1)"
back_up 1
has "its points" "^$earlier [^ ]*$" "$(points)"

note "the other site clears the retention, or has a policy that keeps less"
done_ ctl vm set $name backup_keep=9
back_up 1
done_ ctl replica add $name --to "$peer" --every 1h
done_ ctl replica sync $name
done_ ctl replica switch $name
done_ far ctl vm set $name backup_keep=
done_ far ctl replica switch $name
equal "its retention" 9,7d,4w "$(vm_of $name 'd["backup"]["keep"]')"
done_ ctl replica switch $name
done_ far ctl backup-policy set '*' "$not_today" --keep 1
done_ far ctl vm set $name backup_keep=
done_ far ctl replica switch $name
equal "its retention" 9,7d,4w "$(vm_of $name 'd["backup"]["keep"]')"
has "clearing it" "lowers the retention" "$(ctl vm set $name backup_keep= --plan 2>&1)"
back_up 1
has "its points" "^$earlier " "$(points)"

note "a VM with the default retention returns to a site whose policy would now take it"
done_ ctl vm set $name backup_keep=3
back_up 1
done_ ctl vm set $name backup_keep= "backup=$not_today"
done_ ctl backup-policy set '*' "$not_today" --keep 1
done_ far ctl backup-policy remove '*'
done_ ctl replica switch $name
done_ far ctl vm set $name backup=no backup_keep=
has "the switch" "backup_keep=3,7d,4w, so" "$(far ctl replica switch $name 2>&1)"
equal "its policy and retention" "* 3,7d,4w" "$(vm_of $name '"%(policy)s %(keep)s" % d["backup"]')"
far case_end
