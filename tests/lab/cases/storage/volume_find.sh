# shellcheck shell=bash disable=SC2154
# volume find lists the LUNs of tgt and the exports of an NFS server, changes nothing, and ends when they hang
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# shellcheck disable=SC1091
. "$lab_home/lib/offers.sh"
found() { ctl volume find "$server" --json "${@:2}" | field "$1"; } # EXPRESSION [OPTION...]
traces() {
	sha256sum "$nas_dir"/lun?
	find "$nas_dir"/{vms,deep,squashed,state}
	lab exec n1 find /etc/iscsi -printf '%p %T@\n'
}
no_sessions() { ! tgt --op show --mode target | grep 'I_T nexus:'; }

start_server
before=$(traces)

note "the lists"
ctl volume find "$server" 2>&1 | tee "$scratch/found"
equal "the LUNs" "1 64 empty, 2 64 other" "$(found '", ".join("%(lun)d %(size_mib)d %(content)s" % l for l in d["luns"])')"
has "the table" ext4 "$(<"$scratch/found")"
has "the command" "volume add NAME --iscsi $open_iqn@$server:3260 --lun 1 --device naa.6" "$(<"$scratch/found")"
equal "the commands that format" 1 "$(grep -c -e --format "$scratch/found")"
has "the target with CHAP" "$chap_iqn cannot be listed: it needs a CHAP user" "$(<"$scratch/found")"
equal "the exports" "/deep/er/store True, /squashed False, /vms True" \
	"$(found '", ".join(sorted("%(path)s %(writable)s" % e for e in d["exports"]))' --only nfs)"
equal "the LUNs with CHAP" "[1, 2, 3]" \
	"$(found 'sorted(l["lun"] for l in d["luns"])' --user nodes --secret-stdin <<<"password=$chap_password")"
has "a wrong password" "password is wrong" "$(found 'd["problems"]' --user nodes --secret-stdin <<<password=wrong-password)"
until_true "no session is left" no_sessions
equal "the LUNs, the exports and the records of open-iscsi" "$before" "$(traces)"

note "the cluster's own volumes are named"
done_ ctl volume remove shared
wwid=$(found 'd["luns"][0]["wwid"]')
done_ ctl volume add lun --iscsi "$(found 'd["luns"][0]["iscsi"]')" --lun 1 --device "$wwid" --format --driver lvm --no-wait
equal "the use of the LUN" "volume lun" "$(found 'd["luns"][0]["use"]')"

note "bad input, and servers that are absent or hang"
refused 2 "host name or an IP address" ctl volume find "$server:99999"
refused 2 "--only must be" ctl volume find "$server" --only cifs
refused 2 "CHAP needs both" ctl volume find "$server" --user nodes
refused 2 "one line" ctl volume find "$server" --user nodes --secret-stdin <<<passphrase=x
refused 1 "port 3261 cannot be reached" ctl volume find "$server:3261"
signal_nas STOP
refused 1 "NFS: the server is not responding" ctl volume find "$server" --only nfs
signal_nas CONT
