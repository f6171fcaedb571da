# SPDX-License-Identifier: GPL-2.0-or-later
# domain: reads and checks libvirt domain XML. Uses base and libxml2.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/domain/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libdomain.a
%C%_libdomain_a_SOURCES = \
	%D%/adoption.c \
	%D%/adoption.h \
	%D%/allowed.c \
	%D%/allowed.h \
	%D%/arrival_options.c \
	%D%/arrival_options.h \
	%D%/boot_medium.c \
	%D%/boot_medium.h \
	%D%/canonical.c \
	%D%/canonical.h \
	%D%/claims.c \
	%D%/claims.h \
	%D%/clone.c \
	%D%/clone.h \
	%D%/compare.c \
	%D%/compare.h \
	%D%/cpu.c \
	%D%/cpu.h \
	%D%/definition.c \
	%D%/definition.h \
	%D%/device/boot_order.c \
	%D%/device/boot_order.h \
	%D%/device/changes_file.h \
	%D%/device/choice.c \
	%D%/device/choice.h \
	%D%/device/disk_limits.c \
	%D%/device/disk_limits.h \
	%D%/device/disk_discard.c \
	%D%/device/disk_discard.h \
	%D%/device/disk_image.c \
	%D%/device/disk_image.h \
	%D%/device/former.c \
	%D%/device/former.h \
	%D%/device/genid.c \
	%D%/device/genid.h \
	%D%/device/medium.c \
	%D%/device/medium.h \
	%D%/device/nic.c \
	%D%/device/nic.h \
	%D%/device/nic_tuning.c \
	%D%/device/nic_tuning.h \
	%D%/device/passthrough.c \
	%D%/device/passthrough.h \
	%D%/device/platform.c \
	%D%/device/platform.h \
	%D%/device/tpm.c \
	%D%/device/tpm.h \
	%D%/device/vlans.c \
	%D%/device/vlans.h \
	%D%/disk_policy.c \
	%D%/disk_policy.h \
	%D%/edit.c \
	%D%/edit.h \
	%D%/edit_private.h \
	%D%/fixed_ports.c \
	%D%/fixed_ports.h \
	%D%/foreign_ovf.c \
	%D%/foreign_proxmox.c \
	%D%/foreign_vm.c \
	%D%/foreign_vm.h \
	%D%/foreign_vmx.c \
	%D%/guest_channel.c \
	%D%/guest_channel.h \
	%D%/hardware.c \
	%D%/hardware.h \
	%D%/hardware_devices.c \
	%D%/hardware_read.c \
	%D%/hardware_read.h \
	%D%/homecoming.c \
	%D%/homecoming.h \
	%D%/host_devices.c \
	%D%/host_devices.h \
	%D%/host_files.c \
	%D%/host_files.h \
	%D%/host_specific.c \
	%D%/host_specific.h \
	%D%/hyperv.c \
	%D%/hyperv.h \
	%D%/image_owner.c \
	%D%/image_owner.h \
	%D%/import.c \
	%D%/import.h \
	%D%/key_value.c \
	%D%/key_value.h \
	%D%/lifecycle.c \
	%D%/lifecycle.h \
	%D%/way_back.c \
	%D%/way_back.h \
	%D%/topology_features.c \
	%D%/topology_features.h \
	%D%/trial.c \
	%D%/trial.h \
	%D%/pinned_cpus.c \
	%D%/pinned_cpus.h \
	%D%/prerequisites.c \
	%D%/prerequisites.h \
	%D%/metadata.c \
	%D%/metadata.h \
	%D%/nics.c \
	%D%/nics.h \
	%D%/part.c \
	%D%/part.h \
	%D%/redact.c \
	%D%/redact.h \
	%D%/refusal.c \
	%D%/refusal.h \
	%D%/running.c \
	%D%/running.h \
	%D%/sandbox.c \
	%D%/sandbox.h \
	%D%/screen.c \
	%D%/screen.h \
	%D%/template.c \
	%D%/template.h \
	%D%/tuning.c \
	%D%/tuning.h \
	%D%/volume_path.c \
	%D%/volume_path.h \
	%D%/xml_tree.c \
	%D%/xml_tree.h

EXTRA_DIST += \
	%D%/README.md \
	tests/unit/data.h \
	tests/unit/data/domain/devices.live-inactive.xml \
	tests/unit/data/domain/devices.live.xml \
	tests/unit/data/domain/devices.xml \
	tests/unit/data/domain/firmware.live-inactive.xml \
	tests/unit/data/domain/firmware.live.xml \
	tests/unit/data/domain/firmware.xml \
	tests/unit/data/domain/foreign.xml \
	tests/unit/data/domain/full.changed.xml \
	tests/unit/data/domain/full.live-inactive.xml \
	tests/unit/data/domain/full.live.xml \
	tests/unit/data/domain/full.xml \
	tests/unit/data/domain/plain.live-inactive.xml \
	tests/unit/data/domain/plain.live.xml \
	tests/unit/data/domain/plain.xml \
	tests/unit/data/domain/terse.live-inactive.xml \
	tests/unit/data/domain/terse.live.xml \
	tests/unit/data/domain/terse.xml

unit_tests += \
	tests/unit/domain/test_boot_medium \
	tests/unit/domain/test_topology_features \
	tests/unit/domain/test_trial \
	tests/unit/domain/test_fixed_ports \
	tests/unit/domain/test_screen \
	tests/unit/domain/test_redact \
	tests/unit/domain/test_nics \
	tests/unit/domain/test_cpu \
	tests/unit/domain/test_clone \
	tests/unit/domain/test_foreign_vm \
	tests/unit/domain/test_hardware \
	tests/unit/domain/test_allowed \
	tests/unit/domain/test_arrival_options \
	tests/unit/domain/test_compare \
	tests/unit/domain/test_import \
	tests/unit/domain/test_template \
	tests/unit/domain/test_windows \
	tests/unit/domain/test_edit \
	tests/unit/domain/test_drives \
	tests/unit/domain/test_device \
	tests/unit/domain/test_metadata \
	tests/unit/domain/test_running \
	tests/unit/domain/test_sandbox \
	tests/unit/domain/test_volume_path \
	tests/unit/domain/test_image_owner tests/unit/domain/test_disk_policy \
	tests/unit/domain/test_definition
