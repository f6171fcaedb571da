# shellcheck shell=bash disable=SC2154
# points of backups are booted: one passes, one fails, one stays unknown; the store and the node stay as they were
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 2
# set: long
# limit: 1200
. "$lab_home/lib/guest_agent.sh"
. "$lab_home/lib/points.sh"
. "$lab_home/lib/backups.sh"
need_programs swtpm:swtpm swtpm_setup:swtpm-tools
[[ -d /usr/share/OVMF ]] || skip "needs apt install ovmf"
verify() { ctl vm backup verify --from "$store" "$@"; }
kept() { field 'd["verified"]["how"] + " " + str(d["verified"]["ok"])' <"$point/backup.json"; }
add_stopped() { # NAME EDIT [OPTION OF THE KERNEL]
	guests+=("$1")
	lab guest "$1" 128 "${3:-}" | sed "$2" >"$scratch/$1.xml"
	done_ ctl vm add "$scratch/$1.xml" --stopped
}
is_clean() { no_qemu "$via" && ! lab exec "$via" pgrep -f '^qemu-nbd.*clusterd-verify'; }
has_no_tpm_copy() { ! lab exec "$via" sh -c 'ls /var/lib/libvirt/swtpm/*-766572696679'; }
state_of_images() { stat -c '%u %a %Y' "$point/vda.qcow2" && sha256sum "$point/vda.qcow2"; }
disk=$scratch/disk.raw
truncate -s 16M "$disk"
via=n$({ ctl status --json || true; } | field 'd["standing"]["leader"]')

note "a guest with an agent passes, once a week"
add_stopped good 's,/initrd<,/initrd-agent<,' rdinit=/init-agent
need_agent_initrd
make_point good 1 frozen "$disk"
before=$(state_of_images)
equal "what is due on another node" 0 \
	"$(via=$(others "$via" | head -n 1) verify --due --plan --json | field 'len(d)')"
equal "the result" passed "$(verify --due --timeout 15m --json | field 'd[0]["result"]')"
equal "what the point keeps" "boot True" "$(kept)"
equal "the image" "$before" "$(state_of_images)"
equal "the ticks that have left the sandbox" 0 "$(ticks good)"
done_ is_clean
done_ verify good --sums
equal "what the point keeps after its sums" "boot True" "$(kept)"
make_point good 2 frozen "$disk"
equal "what is due afterwards" 0 "$(verify --due --json | field 'len(d)')"

note "a damaged point fails"
printf x | dd of="$point/vda.qcow2" bs=1 seek=70000 conv=notrunc status=none
refused 1 '' verify good
equal "what the point keeps" "sums False" "$(kept)"

note "a guest without an agent stays unknown; it has UEFI variables and a TPM"
firmware="<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader>"
firmware+="<nvram>/clusterstorage/disks/mute.vars</nvram>"
add_stopped mute "s,</os>,$firmware&,; s,</devices>,<tpm><backend type='emulator' version='2.0'/></tpm>&,"
cp /usr/share/OVMF/OVMF_VARS_4M.fd "$scratch/nvram"
swtpm_setup --tpm2 --tpmstate "$scratch" >/dev/null
mv "$scratch/tpm2-00.permall" "$scratch/tpm"
make_point mute 1 running "$disk" "$scratch"/{nvram,tpm}
refused 6 '' verify mute --timeout 1s
equal "what the point keeps" "screen False" "$(kept)"
done_ test -s "$point"/screen.p??
has "the list" unknown "$(ctl vm backup list mute --from "$store")"
done_ verify mute --sums

note "a guest whose agent is silent fails"
make_point mute 2 frozen "$disk" "$scratch"/{nvram,tpm}
refused 1 '' verify mute --timeout 1s
equal "what the point keeps" "boot False" "$(kept)"

note "the guest ends with a command that is killed"
{ verify mute --timeout 1h || true; } &
until_true "the guest runs" lab exec "$via" sh -c 'virsh domstate _clusterd-verify | grep running'
refused 1 '' has_no_tpm_copy
refused 1 'test-booting another backup' verify mute
lab exec "$via" kill -KILL "$(lab exec "$via" pgrep -ax clusterctl | awk '/ vm backup verify / { print $1 }')"
wait $!
until_true "nothing is left" is_clean
until_true "the copy of its TPM state is gone" has_no_tpm_copy

note "a guest that this node has no memory for is not tried"
add_stopped large "s,>128</memory>,>4000000</memory>,"
make_point large 1 frozen "$disk"
refused 1 'of memory, but this node has only' verify large
equal "the verification" None "$(field 'd.get("verified")' <"$point/backup.json")"

note "a point that the cluster has made of a running guest passes"
add_vault
add_with_agent real "$via" reset
until_true "its agent answers" lab exec "$via" virsh qemu-agent-command real '{"execute": "guest-ping"}'
done_ ctl vm backup now real
equal "the result" passed "$(ctl vm backup verify real --timeout 15m --json | field 'd["result"]')"
has "the list" " boot " "$(ctl vm backup list real)"
done_ is_state real running
