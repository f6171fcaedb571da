# shellcheck shell=bash disable=SC2154
# images are uploaded, fetched and removed; a transfer that fails leaves nothing behind
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# limit: 600
. "$lab_home/lib/jobs.sh"
. "$lab_home/lib/spec.sh"
need_programs curl:curl
shared=$lab_dir/shared
stored() { find "$shared" -type f \( -name '*.iso' -o -name '*.qcow2' \) -printf '%P\n' | sort | xargs; }
head -c 5M /dev/urandom >"$scratch/payload"
genisoimage -quiet -o "$scratch/a.iso" "$scratch/payload"
size=$(stat -c %s "$scratch/a.iso") sum=$(sha256sum <"$scratch/a.iso" | cut -d ' ' -f 1)
lab exec n1 sh -c "install $LAB_BUILD/clusterctl/clusterctl /var/clusterctl
	sed -i '/^clusterd/d' /etc/group && echo clusterd:x:5001: >>/etc/group"
lab service n1 restart clusterd
until_true "n1 takes part again" open_on n1
upload() { # UID NAME OPTION...
	lab exec n1 setpriv --reuid "$1" --regid "$1" --groups "$1" /var/clusterctl image upload shared - --name "${@:2}"
}

for user in 0 5001; do
	note "uploads of the user $user"
	refused 1 'broke off after' upload $user a.iso --size $((size + 1)) <"$scratch/a.iso"
	refused 1 'more than the announced' upload $user a.iso --size $((size - 1)) <"$scratch/a.iso"
	refused 1 'is too large' upload $user a.iso --size $((1 << 60)) <"$scratch/a.iso"
	refused 1 "its checksum is $sum" upload $user a.iso --size "$size" --checksum "sha256:${sum//?/0}" <"$scratch/a.iso"
	refused 1 'not a valid name' upload $user ../a.iso --size "$size" <"$scratch/a.iso"
	refused 1 'not a qcow2 image' upload $user a.qcow2 --size "$size" <"$scratch/a.iso"
	done_ upload $user a.iso --size "$size" --plan </dev/null
	equal "what is left" "" "$(stored)"
	has "the acknowledgements" "^.received:0. .received:1048576. .*received:$size.$" \
		"$(upload $user a.iso --size "$size" --checksum "$sum" --acknowledge <"$scratch/a.iso" | xargs)"
	done_ cmp "$scratch/a.iso" "$shared/iso/a.iso"
	refused 1 'already exists' upload $user a.iso --size "$size" <"$scratch/a.iso"
	done_ ctl image remove shared:iso/a.iso --yes
done
refused 7 'permission denied' upload 5004 a.iso --size "$size" <"$scratch/a.iso"
qemu-img create -q -f qcow2 -b "$scratch/payload" -F raw "$scratch/thin.qcow2"
refused 1 'depends on another file' ctl image upload shared "$scratch/thin.qcow2"

note "an upload that stalls is cancelled"
mkfifo "$scratch/stalled"
before=$(newest_job)
upload 5001 a.iso --size "$size" <"$scratch/stalled" >"$scratch/terminal" 2>&1 &
sender=$!
exec 8>"$scratch/stalled"
head -c 2M "$scratch/a.iso" >&8
until_true "the upload is listed" has_job_after "$before"
job=$(newest_job)
until_true "it shows its progress" job_shows '^upload a.iso n1 running receiving the file 37'
done_ ctl operation cancel "$job"
! wait $sender || fail "a cancelled upload has succeeded"
exec 8>&-
equal "what is left" "" "$(stored)"

note "downloads"
lab exec n1 setsid -f /usr/bin/python3 -m http.server -b 127.0.0.1 -d "$scratch" 8055 >/dev/null 2>&1 3>&-
url=http://127.0.0.1:8055
export no_proxy=127.0.0.1
until_true "the server answers" lab exec n1 curl -sfo /dev/null $url/
refused 1 'download failed.*404' ctl image fetch shared $url/none.iso
refused 1 'must begin with' ctl image fetch shared "file://$scratch/a.iso"
refused 1 'its checksum is' ctl image fetch shared $url/a.iso --checksum "${sum//?/0}"
mkdir "$scratch/small"
lab exec n1 mount -t tmpfs -o size=4m none "$scratch/small"
done_ ctl volume add small "dir:$scratch/small" --declared-shared
refused 1 'is too large' ctl image fetch small $url/a.iso
equal "what is left" "" "$(stored)$(lab exec n1 find "$scratch/small" -name '*.iso')"
done_ ctl volume remove small --yes
done_ ctl image fetch shared "$url/a.iso?mirror=1" --checksum "sha512:$(sha512sum <"$scratch/a.iso" | cut -d ' ' -f 1)"
done_ cmp "$scratch/a.iso" "$shared/iso/a.iso"

note "owners and orphans"
users() {
	ctl volume content shared --json |
		field '[",".join(f["used_by"]) or f["orphan"] for f in d["files"] if f["id"] == "shared:'"$1"'"][0]'
}
name=owner
done_ apply '"power": "stopped", "memory_mib": 64, "cd": "shared:iso/a.iso",
	"disks": [{"volume": "shared", "size_mib": 4, "format": "raw"}]'
mkdir "$shared/old"
truncate -s 1M "$shared/old/base.raw"
qemu-img create -q -f qcow2 -b base.raw -F raw "$shared/old/top.qcow2"
equal "the ISO" owner "$(ctl image list --json | field 'd[0]["used_by"][0]')"
equal "an orphan" true "$(users old/base.raw)"
refused 1 'shared:old/top.qcow2 is built on [^ ]*/old/base.raw: delete shared:old/top.qcow2 first' \
	ctl image remove shared:old/base.raw --yes
ln -s old "$shared/link"
done_ ctl vm disk add $name shared:link/top.qcow2
equal "a backing file behind a link" owner "$(users old/base.raw)"
for file in iso/a.iso old/top.qcow2 old/base.raw owner/vda.raw; do
	refused 1 'still used by owner' ctl image remove shared:$file --yes
done
refused 3 'there is no ISO' ctl image remove shared:link/top.qcow2 --yes
lab exec n1 qemu-img create -q -f qcow2 -o data_file=/clusterstorage/old/data.raw /clusterstorage/old/map.qcow2 1M
done_ ctl vm disk add $name shared:old/map.qcow2
refused 1 'still used by owner' ctl image remove shared:old/data.raw --yes
done_ ctl vm disk add $name shared:1M --plan
refused 1 'is needed' ctl vm disk add $name shared:1000T --plan
refused 1 'already exists' ctl vm disk add $name shared:old/base.raw --size 1M --plan
equal "the files after plans" vda.raw "$(files)"
truncate -s 1M "$shared/old/manual.raw"
name=reverts
done_ apply '"power": "stopped", "memory_mib": 64, "firmware": "bios", "disks": [{"volume": "shared", "size_mib": 4}]'
done_ ctl vm disk add $name shared:old/manual.raw --readonly
done_ ctl vm snapshot add $name one
done_ ctl vm disk remove $name vdb --yes
equal "a disk that only a snapshot has" $name "$(users old/manual.raw)"
name=owner
done_ ctl vm remove $name --yes
refused 1 'only copy' ctl image remove shared:owner/vda.raw </dev/null
done_ ctl image remove shared:owner/vda.raw --plan
equal "the disk of a removed VM" true "$(users owner/vda.raw)"
done_ ctl image remove shared:owner/vda.raw --yes
[[ ! -e $shared/owner ]] || fail "its directory is still there"
