# shellcheck shell=bash disable=SC2154
# the clone of a snapshot has its data and hardware, and is given up if the snapshot changes during the copy
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# limit: 600
. "$lab_home/lib/jobs.sh"
. "$lab_home/lib/spec.sh"
. "$lab_home/lib/steps.sh"
name=source
on_disk() { lab exec n1 qemu-io -c "$2" "$(disk_of "$1" vda)"; }
take() { # SNAPSHOT BYTE [OPTION...]
	done_ on_disk $name "write -P $2 1M 64k"
	done_ ctl vm snapshot add $name "$1" "${@:3}"
}
clone_has() { # SNAPSHOT BYTE
	done_ ctl vm clone $name "of-$1" --snapshot "$1" --stopped
	done_ on_disk "of-$1" "read -P $2 1M 64k"
}
is_given_up() {
	release_job
	until_true "the clone is given up" job_shows 'failed .*may be damaged'
	refused 3 'no VM' ctl vm show lost
	done_ test ! -e "$lab_dir/shared/lost"
}
done_ apply '"memory_mib": 128, "vcpus": 1, "firmware": "uefi", "power": "stopped",
	"disks": [{"volume": "shared", "size_mib": 4, "format": "qcow2"}]'

note "a description and a size"
refused 1 'one line of text of at most 255 bytes' ctl vm snapshot add $name one --description "$(printf '%256s' x)"
refused 1 'one line' ctl vm snapshot add $name one --description $'two\nlines'
take one 1 --description 'before <b>the</b> update, 100 %s'
has "the list" 'one .*iB .*before <b>the</b> update, 100 %s' "$(COLUMNS=200 ctl vm snapshot list $name)"
take two 2
done_ ctl vm set $name memory=192M
done_ ctl vm disk add $name shared:4M
take three 3
done_ on_disk $name "write -P 4 1M 64k"

note "refusals"
refused 3 "no snapshot 'none'" ctl vm clone $name lost --snapshot none
refused 1 'omit --linked' ctl vm clone $name lost --snapshot one --linked

note "the data and the hardware of then, also while the source runs, and after an older snapshot was merged"
done_ ctl vm start $name
clone_has one 1
equal "its hardware" "128 1" "$(vm_of of-one '"%d %d" % (d["essence"]["memory_mib"], sum(not k["cdrom"] for k in d["essence"]["disks"]))')"
done_ cmp "$lab_dir/shared/of-one/nvram.raw" \
	"$lab_dir/shared/$name/$(basename "$(vm_of $name 'd["snapshots"][0]["variables"]')")"
until_true "an event names the snapshot" happened snapshot.cloned 'vm of-one' snapshot=one
done_ ctl vm snapshot remove $name one --yes
clone_has two 2
done_ ctl vm start of-two

note "a revert to the snapshot leaves its images alone"
start_job copying vm clone $name kept --snapshot three --stopped
done_ ctl vm snapshot revert $name three --stop --yes
finish_job
done_ on_disk kept "read -P 3 1M 64k"

note "a revert to an older one drops it"
start_job copying vm clone $name lost --snapshot three --stopped
done_ ctl vm snapshot revert $name two --stop --yes
is_given_up

note "the merge of an older one writes to its chain"
done_ ctl vm snapshot add $name four
start_job copying vm clone $name lost --snapshot four --stopped
done_ ctl vm snapshot remove $name two --yes
is_given_up

note "another snapshot of that name is not the same"
start_job copying vm clone $name lost --snapshot four --stopped
done_ ctl vm snapshot remove $name four --forget --yes
done_ ctl vm snapshot add $name four
is_given_up

note "its own merge"
start_job copying vm clone $name lost --snapshot four --stopped
done_ ctl vm snapshot remove $name four --yes
is_given_up
