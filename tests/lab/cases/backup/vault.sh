# shellcheck shell=bash disable=SC2154
# root on a node destroys its VM, its backups and its cluster; another cluster restores the VM from the vault
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1 --far 1 --vault
# limit: 600
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/sites.sh"
name=stepper
held=/var/held

sums_in_vault() { lab exec vault find $held -path '*/[0-9]*T*/*' -not -path '*/.*' -type f -exec sha256sum {} + | sort; }
is_refused() { replica_of '["problem"]' | grep "with the name"; }

# It is sent without another command.
back_up() {
	local job
	job=$(sent_job)
	done_ ctl vm backup now $name
	until_true "the vault has it" has_sent_since "$job"
}

add_vault
token=$(ctl peer token --json | field 'd["token"]')
said=$(lab exec vault clusterd-vault setup --directory $held --days 1 --accept "near=$token")
done_ lab exec vault systemctl enable --now clusterd-vault
type_peer_add "$said"
add_heavy_stepping
done_ ctl vm start $name
steps_on
done_ ctl replica add $name --to "$peer"
back_up
steps_on
back_up
good=$(sent_point)
step=$(step_in "$good")
done_ ctl cluster backup enable --secret-stdin <<<"passphrase=five words make a passphrase"
done_ lab exec vault clusterctl cluster backup unpack $held --secret-stdin <<<"passphrase=five words make a passphrase"
sums=$(sums_in_vault)
has "the vault's files" "$good/vdb.qcow2" "$sums"

note "backups that are made while the vault is away reach it later"
done_ ctl vm set $name backup_keep=10
done_ lab exec vault systemctl stop clusterd-vault
missed=()
for _ in 1 2 3; do
	done_ ctl vm backup now $name
	missed+=("$(last_point $name)")
done
done_ lab exec vault systemctl start clusterd-vault
has_last() { [[ $(sent_point) == "${missed[2]}" ]]; }
until_true "the vault has the last one" has_last
for point in "${missed[@]}"; do has "its list" "$point" "$(lab exec vault clusterd-vault list)"; done

note "its disk is ruined, and backed up until the cluster has no good point"
done_ ctl vm stop $name --force
qemu-io -c 'write -P 1 0 9M' "$lab_dir/shared/$name/vdb.qcow2" >/dev/null
done_ ctl vm set $name backup_keep=1
refused 2 "its own retention rule" ctl replica add $name --to "$peer" --keep 1
back_up
done_ ctl vm backup remove $name --all --yes
back_up

note "a ruined point is sent under the good one's name"
done_ ctl replica remove $name
done_ ctl vm backup now $name --full
mv "$vault/$(last_point $name)" "$vault/$good"
done_ ctl replica add $name --to "$peer"
until_true "the vault refuses it" is_refused

note "all that the cluster has is deleted"
done_ ctl replica remove $name
done_ ctl vm remove $name --with-disks
done_ ctl peer remove "$peer"
no_crash
lab service n1 stop clusterd
done_ lab exec n1 find /clusterstorage /var/lib/clusterd /etc/clusterd -xdev -mindepth 1 -delete
kill_site
equal "files that the vault has lost or changed" "" "$(comm -23 <(echo "$sums") <(sums_in_vault))"
has "its list" "$good" "$(lab exec vault clusterd-vault list)"

note "a cluster that knows nothing of it restores the VM"
lab exec vault tar -c -C /var held | far lab exec n1 tar -x -C /var
lab_dir=$near_dir/far steps_log=$scratch/far-steps.log first_event=0
listen_to_steps
done_ ctl vm backup restore $name "${good#*/}" --from $held --volume shared
qemu-img convert -O raw "$lab_dir/shared/$name/vdb.qcow2" "$scratch/vdb.restored"
done_ cmp -i 8M:0 "$scratch/vdb.restored" "$scratch/ballast"
done_ ctl vm start $name
boots_between 0 "$step" "$step"
