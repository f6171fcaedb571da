# shellcheck shell=bash disable=SC2154
# a removed node keeps all its files, and after a rekey under migrations they open no door
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 3 --create --far 1 --vault
# limit: 900
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/sites.sh"
. "$lab_home/lib/screens.sh"
. "$lab_home/lib/keys.sh"
name=stepper passphrase="passphrase=five words make a passphrase"

libvirt_opens() { lab exec n3 virsh -c qemu+tls://10.77.0.1/system version; }
# This server checks its client as the target of a migration does.
qemu_opens() {
	local tls=tls-creds-x509,id=tls,dir=/etc/pki/qemu,verify-peer=on status=0
	lab exec n1 qemu-nbd --object $tls,endpoint=server --tls-creds tls -rt -f raw --fork --pid-file /run/nbd.pid null-co:// 3>&-
	lab exec n3 qemu-nbd --object $tls,endpoint=client --tls-creds tls --list --bind 10.77.0.1 || status=$?
	lab exec n1 pkill -F /run/nbd.pid
	return $status
}
# The holder of the CA's key can have a certificate for any node.
call_screen() {
	lab exec n3 gnutls-cli --insecure --x509certfile /var/n2.pem --x509keyfile /var/n2.pem -p 16525 10.77.0.1 || true
}
screen_opens() { call_screen <<<'{"uuid": "none"}' | grep no-such; }
callers() { lab exec n1 ss -Htn state established dst 10.77.0.3 '( sport = :16514 or sport = :16525 )' | wc -l; }
callers_are() { [[ $(callers) == "$1" ]]; }
with_old_secret_key() {
	local status=0 node
	for node in n1 n2; do
		lab exec n3 cat /etc/clusterd/secret.key |
			lab exec $node sh -c 'umask 377; cat >/run/old.key; mount --bind /run/old.key /etc/clusterd/secret.key'
	done
	"$@" || status=$?
	for node in n1 n2; do lab exec $node umount /etc/clusterd/secret.key; done
	return $status
}
is_removed() { ! ctl node show n3; }

pair_sites
site=$peer
cluster=$(ctl peer token --json | field 'd["name"]') token=$(ctl peer token --json | field 'd["token"]')
said=$(lab exec vault clusterd-vault setup --directory /var/held --days 1 --accept "$cluster=$token")
done_ lab exec vault systemctl enable --now clusterd-vault
type_peer_add "$said"
"$lab_home/guest/stepper" "$lab_dir/shared" $name |
	sed "s|</devices>|<graphics type='vnc'><listen type='none'/></graphics>&|" >"$scratch/$name.xml"
done_ ctl vm add - --set owners=n1 <"$scratch/$name.xml"
done_ ctl vm backup encrypt --secret-stdin <<<"$passphrase"
done_ ctl cluster backup enable --secret-stdin <<<"$passphrase"
done_ ctl vm backup now $name
done_ ctl replica add $name --to "$site"
until_true "the second site has a point" ctl replica sync $name
add_on mover n1
serve_screens
lab exec n2 cat /etc/pki/libvirt/{clientcert,private/clientkey}.pem | lab exec n3 sh -c 'cat >/var/n2.pem'

note "the removal alone shuts no door, and says so"
done_ ctl node drain n3
done_ ctl fence remove bmc-n3
has "the removal" 'clusterctl cluster rekey' "$(ctl node remove n3 2>&1)"
until_true "n3 is removed" is_removed
nodes() { printf '%s\n' n1 n2; }
lab service n3 stop clusterd
lab service n3 stop corosync
for door in libvirt qemu screen; do done_ ${door}_opens; done
exec {shell}> >(lab exec n3 virsh -c qemu+tls://10.77.0.1/system >/dev/null 2>&1 3>&-)
exec {viewer}> >(call_screen >"$scratch/screen" 2>&1 3>&-)
echo "{\"uuid\": \"$(vm_of $name 'd["uuid"]')\"}" >&"$viewer"
until_true "n3 sees the screen" grep -a RFB "$scratch/screen"
until_true "n3 has two sessions" callers_are 2
join_token=$(ctl token 2>&1 | sed -n 's/.*--token //p')

note "the rekey"
old=$(keys_of n1)
refused 1 'yes' ctl cluster rekey </dev/null
done_ ctl cluster rekey --plan
equal "the keys after a plan" "$old" "$(keys_of n1)"
done_ ctl cluster rekey --yes --no-wait
for _ in {1..100}; do
	done_ ctl vm migrate mover --live
	! rekey_is_done || break
done
keys_are_new "$old"
done_ ctl vm migrate mover --live
equal "boots of the guest" 1 "$(boots mover)"
steps=$(ctl cluster rekey --status 2>&1)
has "what is left to do" 'cluster backup enable.*vm backup encrypt.*fence set.*bmc-n1' "$steps"

note "libvirt, QEMU and the screens; anybody may know the new CAs' certificates"
until_true "the sessions of n3 have ended" callers_are 0
exec {shell}>&- {viewer}>&-
for ca in CA/cacert qemu/ca-cert; do lab exec n1 cat /etc/pki/$ca.pem | lab exec n3 sh -c "cat >>/etc/pki/$ca.pem"; done
for door in libvirt qemu screen; do ! ${door}_opens || fail "$door lets the removed node in"; done

note "the secrets, the second site and the vault"
refused 1 'decrypt' with_old_secret_key ctl fence test n2
done_ ctl fence test n2
done_ lab exec vault sh -c "$(grep -o 'clusterd-vault setup .*' <<<"$steps")"
done_ lab exec vault clusterd-vault setup --allow-restore "$cluster=1h"
until_true "the vault knows the new key" ctl vm backup list --vault "$peer"
refused 1 'does not accept' with_old_secret_key ctl vm backup list --vault "$peer"
far type_peer_add "$steps"
until_true "the second site knows the new key" ctl replica sync $name

note "older backups still open"
done_ ctl vm backup restore $name --disk vda --to /var/vda.raw
done_ ctl cluster backup unpack /var/vault --secret-stdin <<<"$passphrase"
done_ ctl vm backup encrypt --off
refused 1 'does not know' with_old_secret_key ctl replica sync $name
# A replica cannot be removed while its peer counts as silent.
until_true "the second site answers again" ctl replica sync $name
done_ ctl replica remove $name

note "Corosync, even if n3 is a node again"
done_ ctl node add n3 --address 10.77.0.3 --id 3
until_true "n1 knows n3" lab exec n1 sh -c 'corosync-cmapctl nodelist | grep 10.77.0.3'
lab exec n1 cat /etc/corosync/corosync.conf | lab exec n3 sh -c 'cat >/etc/corosync/corosync.conf'
hears_n1() { lab exec n3 corosync-cmapctl runtime.members.1.status | grep joined; }
is_deaf() { ! hears_n1; }
lab service n3 start corosync
always 30 "n3 hears nobody" is_deaf
lab exec n1 cat /etc/corosync/authkey | lab exec n3 sh -c 'cat >/etc/corosync/authkey'
lab service n3 restart corosync
until_true "only the key has kept it out" hears_n1
lab service n3 stop corosync

note "a token from before"
lab exec n3 sh -c 'rm -rf /var/lib/clusterd/* /etc/clusterd/*.key /etc/pki/*'
lab exec n3 rm -f /etc/corosync/{corosync.conf,authkey}
refused 1 'keys were replaced after this token' ctl_on n3 join 10.77.0.1 --token "$join_token"
done_ ctl node remove n3
