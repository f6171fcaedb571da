# shellcheck shell=bash disable=SC2154
# a restored VM gets a secret of libvirt only by the cluster's record, by the secret's description, or by --trust
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
shared=$lab_dir/shared
secret=0a81f5b2-8403-4b23-88d6-21ccc2f80d6f
guests+=(sealed twin)
define_secret() { # DESCRIPTION
	echo "<secret ephemeral='yes'><uuid>$secret</uuid><description>$1</description></secret>" >"$shared/sealed/secret.xml"
	for node in $(nodes); do
		done_ lab exec "$node" virsh secret-define /clusterstorage/sealed/secret.xml
		done_ lab exec "$node" virsh secret-set-value $secret --file /clusterstorage/sealed/key --plain
	done
}
restores() { # NAME OPTION...
	done_ ctl vm backup restore "$uuid" "${@:2}"
	has "its definition" $secret "$(ctl vm dumpxml "$1")"
	done_ ctl vm remove "$1" --with-disks --yes
}

mkdir "$scratch/store"
done_ ctl volume add store "dir:$scratch/store" --declared-shared --for backups
done_ ctl vm add sealed --memory 64M --disk shared:1M,format=qcow2 --stopped
printf word >"$shared/sealed/key"
define_secret "for another VM"
tpm="<tpm><backend type='emulator' version='2.0' persistent_state='yes'><encryption secret='$secret'/></backend></tpm>"
ctl vm dumpxml sealed | sed "s,</devices>,$tpm&," >"$shared/sealed/new.xml"
done_ ctl vm remove sealed
done_ ctl vm add /clusterstorage/sealed/new.xml --stopped --set ha=no
uuid=$(vm_of sealed 'd["uuid"]')
done_ ctl vm backup now sealed
restores twin --as twin

done_ ctl vm remove sealed --with-disks --yes
refused 1 "its TPM is refused.*$secret.*--trust" ctl vm backup restore "$uuid"
restores sealed --trust
define_secret "for VM $uuid"
restores sealed

for node in $(nodes); do done_ lab exec "$node" virsh secret-undefine $secret; done
done_ ctl volume remove store
rm -r "$shared/sealed"
