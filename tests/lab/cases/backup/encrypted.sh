# shellcheck shell=bash disable=SC2154
# encrypted backups go to a vault and a second site, and come back from both, and by the guide's standard tools
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1 --far 1 --vault
# limit: 900
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/sites.sh"
name=stepper held=/var/held passphrase='five words make a passphrase'
marker=the-guest-has-written-this

at_terminal() { /usr/bin/python3 -IS "$lab_home/lib/answer.py" "$@"; }
encrypt() { # REPEATED
	at_terminal "^Passphrase: $=$passphrase" "^Repeat the passphrase: $=$1" -- \
		"$lab_home/lab" -d "$lab_dir" exec n1 clusterctl vm backup encrypt
}
in_vault() { lab exec vault test -e "$held/$1/backup.json"; }
back_up() {
	done_ ctl vm backup now $name
	point=$(last_point $name)
	until_true "the vault has it" in_vault "$point"
}
is_whole() { done_ cmp -i 8M:0 "$1" "$scratch/ballast"; }
vm_is_whole() {
	qemu-img convert -U -O raw "$lab_dir/shared/$(disk_of "$1" vdb | cut -d / -f 3-)" "$scratch/vdb.read"
	is_whole "$scratch/vdb.read"
}
vault_has_one() { [[ $(lab exec vault clusterd-vault list | grep -c encrypted) == 1 ]]; }

pair_sites
site=$peer
token=$(ctl peer token --json | field 'd["token"]')
said=$(lab exec vault clusterd-vault setup --directory $held --days 1 --accept "near=$token")
done_ lab exec vault systemctl enable --now clusterd-vault
type_peer_add "$said"
add_heavy_stepping
echo $marker | dd of="$scratch/ballast" conv=notrunc status=none
qemu-io -c "write -s $scratch/ballast 8M 1M" "$lab_dir/shared/$name/vdb.qcow2" >/dev/null
done_ ctl vm set $name backup_keep=2
done_ ctl vm start $name
steps_on

note "encryption begins only when the passphrase was typed back"
refused 2 'backups are lost.*do not match' encrypt "another one"
equal "keys" true "$({ ctl status --json || true; } | field 'd["cluster"]["backup_keys"] is None')"
done_ encrypt "$passphrase"
done_ ctl replica add $name --to "$peer"
back_up
has "the same passphrase again" "already encrypted" "$(encrypt "$passphrase" 2>&1)"
bytes=$(line_bytes)
for _ in 1 2; do back_up; done
(($(line_bytes) - bytes < (ballast_mib << 20))) || fail "two increments took $(($(line_bytes) - bytes)) bytes on the line"
equal "files in the clear" "" "$(grep -rlE "$marker|<domain" "$vault" || true)"
equal "those of the vault" "" "$(lab exec vault grep -rlE "$marker|<domain" $held || true)"

note "the cluster needs no passphrase"
done_ ctl vm backup restore $name --as local
vm_is_whole local
has "its test boot" 'still running' "$(ctl vm backup verify $name --timeout 2s || true)"
equal "screenshots in the store" "" "$(find "$vault" -name 'screen.*')"

note "the vault merges and checks what it cannot read"
done_ lab exec vault systemctl stop clusterd-vault
lab exec vault sh -c "sed -i '/\"from\"/,/}/s/\"at_ms\": .*/\"at_ms\": 1000/' $held/*/*/backup.json"
done_ lab exec vault systemctl start clusterd-vault
until_true "the older points have expired" vault_has_one
done_ lab exec vault clusterctl vm backup verify $name --sums --from $held

note "a restore from the vault"
refused 1 'allow-restore near=' ctl vm backup restore $name --vault "$peer" --as fetched
done_ lab exec vault clusterd-vault setup --allow-restore near=1h
has "its list" "${point#*/}" "$(ctl vm backup list --vault "$peer")"
for plan in --plan --yes; do
	refused 1 "$name already exists" ctl vm backup restore $name --vault "$peer" $plan
	refused 1 'already named local' ctl vm backup restore $name --vault "$peer" --as local $plan
	refused 1 'is not stopped' ctl vm backup restore $name --vault "$peer" --in-place $plan
	refused 3 'no volume' ctl vm backup restore $name --vault "$peer" --as fetched --volume none $plan
	refused 3 'has no disk vdz' ctl vm backup restore $name --vault "$peer" --disk vdz --to /var/vdz.raw $plan
done
equal "the plan" "${point#*/} true true" "$(ctl vm backup restore $name --vault "$peer" --as fetched --plan --json |
	field '" ".join([d["point"], str(d["fetch_bytes"] > 0).lower(), str("/fetched/" in d["files"][0]["path"]).lower()])')"
# The small files come to a temporary directory, whose neighbours are nobody's restore points.
mkdir "$lab_dir/shared/tmp"
cp -a "$vault/$point" "$lab_dir/shared/tmp/"
printf damage | dd of="$lab_dir/shared/tmp/${point#*/}/vdb.qcow2" conv=notrunc status=none
with_tmp() { lab exec n1 env TMPDIR="$1" clusterctl vm backup restore $name --vault "$peer" "${@:2}"; }
refused 1 'already named local' with_tmp "$(disk_of $name vdb | sed "s,/$name/.*,,")/tmp" --as local
equal "a file beside that directory" damage "$(head -c 6 "$lab_dir/shared/tmp/${point#*/}/vdb.qcow2" | tr -cd '[:alpha:]')"
rm -r "$lab_dir/shared/tmp"
done_ lab exec n1 sh -c 'mkdir /var/full && mount -t tmpfs -o size=4k full /var/full && echo >/var/full/file'
for unusable in /var/full /var/missing; do
	done_ with_tmp $unusable --as fetched --plan
done
done_ lab exec n1 umount /var/full
equal "what was fetched for these" "" "$(find "$lab_dir/shared" "$vault" -name '.from-vault*' -o -name '.clusterctl-*')"
# The vault repairs the key slot of its own image, for which it needs no key.
slot=$(lab exec vault grep -abo -m 1 LUKS "$held/$point/vdb.qcow2" | sed -n '1s/:.*//p')
done_ lab exec vault dd if=/dev/zero of="$held/$point/vdb.qcow2" bs=1 count=16 seek=$((slot + 8192)) conv=notrunc
done_ ctl vm backup restore $name --vault "$peer" --as fetched
vm_is_whole fetched
equal "temporary copies" "" "$(find "$lab_dir/shared" -name '.from-vault*' -o -name '.trash*')"

note "without a cluster"
alone() { lab exec vault clusterctl vm backup restore $name --from $held --disk vdb --to /var/vdb.raw --secret-stdin; }
refused 1 'passphrase does not decrypt' alone <<<"passphrase=five other words are wrong"
done_ alone <<<"passphrase=$passphrase"
lab exec vault cat /var/vdb.raw >"$scratch/alone.raw"
is_whole "$scratch/alone.raw"
typed=$(sed -n "/^    python3 -c/,/^$/{s/^    //; s/vda/vdb/g; s,/srv/,$scratch/,; p}" "$lab_home/../../doc/vm-restore.md")
done_ at_terminal "^Password: $=$passphrase" -- env -C "$vault/$point" sh -c "$typed"
is_whole "$scratch/vdb.raw"

note "the UEFI variables and the seed come back as they were"
done_ ctl vm add small --memory 128M --disk shared:1M --firmware uefi --cloud-init user=someone
done_ ctl vm stop small --force
done_ ctl vm backup now small
sums_of() { find "$lab_dir/shared/$1" -type f -not -name '*.qcow2' -not -name '.*' -exec sha256sum {} + | cut -c -64 | sort; }
done_ ctl vm backup restore small --as twin
sums=$(sums_of small)
equal "these files" 2 "$(wc -l <<<"$sums")"
equal "their sums" "$sums" "$(sums_of twin)"
equal "the seed in the clear" "" "$(grep -rl someone "$vault" || true)"

note "a restore says if the next backups will be encrypted otherwise"
warnings() { ctl vm backup restore small --as other --plan 2>&1 | grep 'vm backup encrypt' || true; }
equal "with the same key" "" "$(warnings)"
done_ ctl vm backup encrypt --off
has "without encryption" 'will not be encrypted' "$(warnings)"
done_ ctl vm backup encrypt --secret-stdin <<<"passphrase=these words are the next ones"
has "with another passphrase" 'will not have the key of' "$(warnings)"

note "a second site encrypts by its own passphrase"
done_ ctl replica remove $name
done_ far ctl vm backup encrypt --secret-stdin <<<"passphrase=the words of the far site"
done_ ctl replica add $name --to "$site"
until_true "it has arrived" ctl replica sync $name
for way in "near far" "far near"; do
	read -r from to <<<"$way"
	boots=$($to step_boots)
	done_ "$from" ctl replica switch $name
	$from steps_catch_up
	last=$($from last_step)
	$to boots_between "$boots" "$last" $((last + 1))
	$to vm_is_whole $name
done
equal "files in the clear" "" "$(grep -rlE "$marker|<domain" "$vault" "$far_store" || true)"
far case_end
