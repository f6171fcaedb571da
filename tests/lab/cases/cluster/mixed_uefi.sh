# shellcheck shell=bash disable=SC2154
# UEFI guests keep their firmware and its variables on each way between Debian 12 and 13
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --other-debian n3
# set: long
# setup: debian
# limit: 900
old=n2 new=n3
lab exec n2 grep -q '^VERSION_ID="12"' /etc/os-release || old=n3 new=n2
ovmf=/usr/share/OVMF
names=()
declare -A firmware

# The files with which it runs, and whether libvirt leaves the owner of its variables alone.
firmware_on() { # NODE NAME
	lab exec "$1" virsh dumpxml "$2" | sed -n '/<os[ >]/,/<\/os>/p' |
		grep -oE "$ovmf/OVMF_CODE[^<]*|/clusterstorage/[^<']*|relabel='no'" | xargs
}

is_same_on() { # NODE NAME
	until_true "$2 runs on $1" runs_on "$2" "$1"
	equal "the firmware of $2 on $1" "${firmware[$2]}" "$(firmware_on "$1" "$2")"
}

begun() { # NAME NODE CODE [LABEL]
	names+=("$1")
	firmware[$1]="$ovmf/$3 /clusterstorage/$1/nvram.raw${4:+ $4}"
	is_same_on "$2" "$1"
}

definition() { # NAME SECURE-BOOT LOADER-AND-NVRAM
	mkdir -p "$lab_dir/shared/$1"
	truncate -s 1M "$lab_dir/shared/$1/vda.raw"
	cat <<-END
		<domain type='qemu'>
		  <name>$1</name>
		  <memory unit='MiB'>128</memory>
		  <os firmware='efi'>
		    <type arch='x86_64' machine='q35'>hvm</type>
		    <firmware>
		      <feature enabled='no' name='enrolled-keys'/>
		      <feature enabled='$2' name='secure-boot'/>
		    </firmware>
		    ${3:-}
		  </os>
		  <features><acpi/><smm state='on'/></features>
		  <devices>
		    <disk type='file'><source file='/clusterstorage/$1/vda.raw'/><target dev='vda' bus='virtio'/></disk>
		    <serial type='pty'/>
		  </devices>
		</domain>
	END
}

owners=(--set "owners=$old,$new" --set max_blackout=60s)
note "made here, and with secure boot by a definition; begun on either"
for node in $old $new; do
	done_ ctl vm add "plain-$node" --memory 64M --cpus 1 --disk shared:1M "${owners[@]}" --set "prefer=$node" --stopped
	start_emulated "plain-$node"
	begun "plain-$node" "$node" OVMF_CODE_4M.fd
	# The label is the one that a start adds where libvirt changes owners, which it does not here.
	done_ ctl vm add - "${owners[@]}" --set "prefer=$node" < <(
		definition "secure-$node" yes "
			<nvram type='file'><source file='/clusterstorage/secure-$node/nvram.raw'>
			<seclabel model='dac' relabel='no'/></source></nvram>"
	)
	begun "secure-$node" "$node" OVMF_CODE_4M.secboot.fd relabel=no
done

note "as the libvirt of 13 writes one down, imported and begun on 12"
cp $ovmf/OVMF_VARS_4M.fd "$scratch/vars.fd"
done_ lab exec $old "$LAB_BUILD/clusterctl/clusterctl" vm import - "${owners[@]}" --set prefer=$old < <(
	definition imported yes "
		<loader readonly='yes' secure='yes' type='pflash' format='raw'>$ovmf/OVMF_CODE_4M.secboot.fd</loader>
		<nvram template='$ovmf/OVMF_VARS_4M.fd' templateFormat='raw' format='raw'>$scratch/vars.fd</nvram>"
)
begun imported $old OVMF_CODE_4M.secboot.fd

# On Debian 13 the build with secure boot has no shell.
with_shell=("plain-$old" "plain-$new")
for name in "${with_shell[@]}"; do
	until_true "the shell of $name is there" has_shell "$name"
	until_true "$name has a variable" sets_variable "$name"
done

note "live and quick, there and back"
for name in "${names[@]}"; do
	[[ $(owner "$name") == "$old" ]] && way=("$new" "$old") || way=("$old" "$new")
	for how in --live --quick; do
		for node in "${way[@]}"; do
			done_ ctl vm migrate "$name" "$node" $how
			is_same_on "$node" "$name"
		done
	done
done

dies() { # NODE SURVIVOR
	note "$1 dies"
	may_fence "$1"
	lab kill "$1"
	for name in "${names[@]}"; do
		is_same_on "$2" "$name"
	done
	for name in "${with_shell[@]}"; do
		until_true "$name remembers on $2" has_variable "$name"
	done
	lab start "$1"
	until_true "all are up" all_up
}
dies $old $new
dies $new $old
