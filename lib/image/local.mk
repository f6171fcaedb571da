# SPDX-License-Identifier: GPL-2.0-or-later
# image: disk images and qemu-img. Uses base, file and jansson.

noinst_LIBRARIES += %D%/libimage.a
%C%_libimage_a_SOURCES = \
	%D%/image_tool.c \
	%D%/image_tool.h \
	%D%/merge_space.c \
	%D%/merge_space.h \
	%D%/original.c \
	%D%/original.h \
	%D%/overlay.c \
	%D%/overlay.h \
	%D%/parts.c \
	%D%/parts.h \
	%D%/qcow2.c \
	%D%/qcow2.h \
	%D%/qemu_img.c \
	%D%/qemu_img.h

EXTRA_DIST += %D%/README.md

unit_tests += \
	tests/unit/image/test_merge_space \
	tests/unit/image/test_parts \
	tests/unit/image/test_qcow2
