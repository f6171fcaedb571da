# shellcheck shell=bash disable=SC2154
# the case kvm on whole machines, which have KVM also where this one has none
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm --cpu n1=Skylake-Server --cpu n2=Skylake-Server --cpu n3=Skylake-Server --token 20000
# limit: 1500
. "$lab_home/cases/migration/kvm.sh"
