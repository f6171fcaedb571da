# shellcheck shell=bash disable=SC2154
# a VM that writes moves with its local disks: planned, refused, cancelled, there and back
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
. "$lab_home/lib/local_disks.sh"
name=stepper
images=/var/lib/local-images
names_option() { [[ $(vm_of $name 'd["not_live"]') == *--with-disks* ]]; }
add_with_local_disks n1

note "nothing is copied unasked"
refused 1 'with-disks' ctl vm migrate $name n2
refused 2 'cannot be used together' ctl vm migrate $name n2 --with-disks --quick
until_true "it says what to type" names_option
has "the plan" '2 local disks' "$(ctl vm migrate $name n2 --with-disks --plan 2>&1)"
one_copy_on n1

note "another one's file is in the way"
lab exec n2 sh -c "echo mine >$images/vdb.qcow2"
refused 1 'already exists' ctl vm migrate $name n2 --with-disks --plan
refused 1 'already exists' ctl vm migrate $name n2 --with-disks
until_true "the attempt is tidied" is_tidy
equal "that file" mine "$(lab exec n2 cat $images/vdb.qcow2)"
lab exec n2 rm $images/vdb.qcow2
one_copy_on n1

note "cancelled"
set_for_now migration.bandwidth_mib_s 1
done_ ctl vm migrate $name n2 --with-disks --no-wait
until_true "its copy is prepared" is_prepared
# The copy may be over by now on a machine that starves the test.
ctl vm cancel $name || true
until_true "it is at rest" is_tidy
first=$(owner $name)
one_copy_on "$first"
done_ ctl settings set migration.bandwidth_mib_s 0

note "there, and at once back"
done_ ctl vm migrate $name n3 --with-disks
done_ ctl vm migrate $name "$first" --with-disks
steps_on
one_copy_on "$first"
equal "its boots" 1 "$(step_boots)"
check_by_boot $name
equal "where it starts" "$first" "$(owner $name)"

done_ ctl vm stop $name --force
refused 1 'only a running VM' ctl vm migrate $name n3 --with-disks
remove_local_disks
