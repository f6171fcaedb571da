# shellcheck shell=bash disable=SC2154
# a VM is created, cloned and changed by its spec, and a refusal changes nothing
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# limit: 600
. "$lab_home/lib/spec.sh"
. "$lab_home/lib/backups.sh"
add_bridges
add_vault
name=typed
mkdir "$lab_dir/shared/images" "$lab_dir/shared/iso"
qemu-img create -q -f qcow2 "$lab_dir/shared/images/base.img" 4M
qemu-io -c 'write -P 7 1M 1M' "$lab_dir/shared/images/base.img" >/dev/null
genisoimage -quiet -o "$lab_dir/shared/iso/setup.iso" "$lab_home/lib/spec.sh"
whole='"power": "stopped", "memory_mib": 64, "vcpus": 1, "vcpus_max": 2, "firmware": "bios",
	"disks": [{"volume": "shared", "image": "shared:images/base.img", "size_mib": 8, "format": "raw"},
		{"volume": "shared", "size_mib": 4, "format": "qcow2", "iops": 500}],
	"nics": [{"bridge": "br7", "rate_kbit": 100001}, {"bridge": "br6", "link": false}, {"bridge": "br6", "model": "e1000e"}],
	"cd": "shared:iso/setup.iso", "boot": ["cdrom", "disk"], "tags": ["web", "a"], "notes": "<b>", "drain": "stop",
	"cloud_init": {"ip": "192.0.2.9/24", "dns": ["192.0.2.1"], "user_data": "#cloud-config\npassword: hush\n"},
	"rules": {"apart": ["db"], "prefer": ["n1"]}, "backup": {"schedule": "sun 03:00", "keep": {"daily": 3}, "skip": ["vdb"]}'

note "a new VM"
refused 3 'to create it' apply '"vcpus": 2'
refused 3 'n9' apply "${whole/n1/n9}"
refused 1 'is needed' apply '"disks": [{"volume": "shared", "size_mib": 2000000000}]' --plan
has "the plan" 'typed would be created; typed would start on n1' "$(apply "${whole/stopped/running}" --plan 2>&1)"
equal "the files before" "" "$(files)"
done_ no_vm
done_ apply "$whole"
equal "the files" "cloud-init.iso vda.raw vdb.qcow2" "$(files)"
done_ qemu-io -f raw -c 'read -P 7 1M 1M' "$lab_dir/shared/$name/vda.raw"
equal "the seed's label" cidata "$(blkid -o value -s LABEL "$lab_dir/shared/$name/cloud-init.iso")"
equal "the record" "stop 3d vdb db" "$(vm_of $name '" ".join([d["drain"], d["backup"]["keep"], d["backup"]["skip"], d["apart"]])')"
equal "the cards" "br7 br6 br6" "$(spec '" ".join(n["bridge"] for n in d["spec"]["nics"])')"
equal "the secret" "192.0.2.9/24 HIDDEN-BY-CLUSTERD" "$(spec '"%(ip)s %(user_data)s" % d["spec"]["cloud_init"]')"
has "the plan for too much memory" 'largest node' "$(apply '"memory_mib": 900000' --plan 2>&1)"
equal "a repeat" "" "$(changes "$whole")"
reads_back

note "a refusal names the wrong member"
while read -r member members; do
	answer=$(apply "$members" --plan --json 2>/dev/null || true)
	equal "the field for $members" "spec.$member" "$(field 'd["error"].get("field")' <<<"$answer")"
done <<'END'
disks[1].size_mib "disks": [{}, {"size_mib": 2}]
disks[2].volume "disks": [{}, {}, {"volume": "nowhere", "size_mib": 4}]
disks[2].image "disks": [{}, {}, {"volume": "shared", "image": "shared:none.img"}]
disks[2].target "disks": [{}, {}, {"volume": "shared", "size_mib": 4, "target": "1"}]
nics[1].bridge "nics": [{}, {"bridge": "br99"}, {}]
nics[2].mtu "nics": [{}, {}, {"mtu": 5}]
vcpus_max "vcpus": 4, "vcpus_max": 3
cd "cd": "shared:none.iso"
boot "boot": ["floppy7"]
host_devices "host_devices": ["mouse"]
cloud_init.ip "cloud_init": {"ip": "192.0.2"}
cpu "cpu": "Nosuch"
rules.owners "rules": {"owners": ["n1", "n9"]}
backup.schedule "backup": {"schedule": "25:00"}
END

note "all or nothing"
more='"memory_mib": 96, "tags": [], "disks": [{"size_mib": 16}, {}, {"volume": "shared", "size_mib": 4}]'
changes_nothing 3 'no VM nobody' "$more"', "rules": {"after": ["nobody"]}'
changes_nothing 1 'spec.ha must be true or false' '"ha": "yes"'
changes_nothing 1 'cannot shrink' '"disks": [{"size_mib": 2}, {}]'
changes_nothing 1 'unclear which one' '"disks": [{"size_mib": 8}]' --delete-disks
changes_nothing 1 'q35 machine has no IDE' '"disks": [{"bus": "ide"}, {}]'
changes_nothing 1 'give it again' '"cloud_init": {"hostname": "other"}'
changes_nothing 1 'already exists' "$more" --create-only
old=$(etag)
done_ ctl vm set $name priority=high
changes_nothing 1 'has changed since' "$more" --if-match "$old"
equal "the changes" "memory_mib:now disks.vda.size_mib:now disks.vdd:now tags:now" "$(changes "$more" --if-match "$(etag)")"
equal "the grown disk" $((16 << 20)) "$(stat -c %s "$lab_dir/shared/$name/vda.raw")"
equal "a new secret" cloud_init:now "$(changes '"cloud_init": {"user_data": "#!/bin/sh"}' --delete-disks)"

note "each of several simultaneous commands adds its size, or is refused"
growing=() expected=16
for _ in 1 2 3; do
	ctl vm disk grow $name vda +1M &
	growing+=($!)
done
for pid in "${growing[@]}"; do
	! wait "$pid" || expected=$((expected + 1))
done
while_locked() { # COMMAND...
	python3 -c 'import fcntl, subprocess, sys
with open(sys.argv[1], "r+b") as image:
    fcntl.lockf(image, fcntl.LOCK_EX, 1, 1000)
    sys.exit(subprocess.call(sys.argv[2:]))' "$lab_dir/shared/$name/vda.raw" "$@"
}
refused 1 'being enlarged by another command' while_locked "$lab_dir/clusterctl" vm disk grow $name vda +1M
((expected > 16)) || fail "all were refused"
equal "the disk" $((expected << 20)) "$(stat -c %s "$lab_dir/shared/$name/vda.raw")"

note "a saved document does not detach a disk that was added since"
ctl vm spec $name | sed 's/"notes": *"[^"]*"/"notes": "saved"/' >"$scratch/saved.json"
saved() { ctl vm apply $name - "$@" <"$scratch/saved.json"; }
done_ ctl vm disk add $name shared:1M --target vdx
old=$(etag)
refused 1 'would detach vdx.*--overwrite' saved
refused 1 'would detach vdx' saved --plan
refused 1 'would detach and delete vdx' saved --delete-disks
equal "the VM after these refusals" "$old" "$(etag)"
done_ saved --if-match "$old" --plan
has "the answer" 'Warning: .*etag.*detaches vdx' "$(saved --overwrite --delete-disks 2>&1)"
equal "the warnings of a repetition" 0 "$(saved --json | field 'len(d["warnings"])')"
done_ ctl vm set $name priority=low
has "the answer" 'Warning: .*may undo later changes' "$(saved 2>&1)"

note "data is deleted only on request"
has "the answer" 'is kept: .*vdd' "$(apply '"disks": [{"target": "vda"}, {"target": "vdb"}]' 2>&1)"
has "the plan of the older document" 'Warning: /[^ ]*vdd[^ ]* is a new, empty disk' "$(saved --plan 2>&1)"
done_ apply '"disks": [{"target": "vda"}], "nics": [], "backup": {"skip": []}' --delete-disks
equal "the files" "cloud-init-2.iso vda.raw vdd.qcow2" "$(files)"

note "a snapshot does not change the spec, and a lost file is told"
old=$(etag)
done_ ctl vm snapshot add $name one
equal "the ETag" "$old" "$(etag)"
changes_nothing 1 snapshot '"disks": []' --delete-disks
done_ ctl vm snapshot remove $name one --yes
mv "$lab_dir/shared/$name/vda.raw" "$scratch"
equal "the problem" "No such file or directory" "$(spec 'd["status"]["disks"][0]["problem"]')"
reads_back
changes_nothing 1 'cannot be read on this node' '"disks": [{"size_mib": 32}]'
mv "$scratch/vda.raw" "$lab_dir/shared/$name"

note "a clone gets its spec before it starts"
done_ apply '"template": true'
name=child
child='"vcpus": 2, "disks": [{"size_mib": 32}, {"volume": "shared", "size_mib": 4}], "cloud_init": {"user": "admin"}'
refused 3 n9 apply "$child"', "rules": {"owners": ["n9"]}' --clone-of typed --linked
done_ apply "$child" --clone-of typed --linked --plan
equal "the files before" "" "$(files)"
done_ apply "$child" --clone-of typed --linked
done_ runs $name
equal "the clone" "32 high sun 03:00 []" "$(spec '"%s %s %s %s" % ((s := d["spec"])["disks"][0]["size_mib"], s["priority"],
	s["backup"]["schedule"], s["rules"]["apart"])')"
equal "a repeat" "" "$(changes "$child" --clone-of typed --linked)"
name=typed
apply '"disks": []' --delete-disks || true
[[ -e $lab_dir/shared/typed/vda.raw ]] || fail "the base of a linked clone was deleted"

note "a rule changes all its VMs, or none"
rules() { ctl rule list --json | field '" ".join("%(kind)s:%(label)s:%(holds)s:" % r + ",".join(r["vms"]) for r in d)'; }
name=third
done_ apply '"disks": [], "memory_mib": 64, "tpm": true'
done_ ctl rule set spread db child third
done_ ctl rule set apart db typed child
refused 1 'apart' ctl rule set together pair typed child
equal "the rules" "apart:db:True:typed,child spread:db:False:child,third" "$(rules)"
has "the plan" 'child would leave the rule.*third is its only VM' "$(ctl rule set spread db third --plan 2>&1 | tr '\n' ' ')"
done_ ctl rule remove spread db
refused 3 'there is no rule' ctl rule remove spread db

note "host devices wait for the next start, and no restart is made that would leave the VM off"
changes_nothing 1 'does not name a host device' '"host_devices": ["pci 81:00.0"]'
changes_nothing 1 '81:00.0' '"host_devices": ["pci 0000:81:00.0"]' --restart
mdev=4b20d080-1b54-4048-85b3-a6a62d165c01
equal "the changes" host_devices:next-start "$(changes '"host_devices": ["pci 0000:81:00.0", "usb 046d:c52b", "mdev '$mdev'"]')"
reads_back
restart_is_refused() { ! apply '' --restart --plan; }
until_true "the node reports that it lacks the devices" restart_is_refused
changes_nothing 1 'has no' '' --restart
done_ apply '"host_devices": ["usb 046d:c52b"]'
equal "the devices" "usb 046d:c52b" "$(spec '",".join(d["spec"]["host_devices"])')"
for name in child third; do
	done_ ctl vm stop $name --force
	done_ ctl vm remove $name --with-disks --yes
	equal "what is left of $name" "" "$(files)"
done
