/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The version of the QEMU in which a guest runs, which may be older than the installed one. */
#ifndef AGENTS_VM_QEMU_VERSION_H
#define AGENTS_VM_QEMU_VERSION_H

#include <sys/types.h>

/* As libvirt writes versions. */
#define QEMU_VERSION(major, minor, micro) ((major) * 1000000u + (minor) * 1000u + (micro))

/* 0: it is not known. Its program is asked, which may take some milliseconds. */
unsigned qemu_version_of(pid_t pid);

/* The same, from the output of --version. */
unsigned qemu_version_read(const char *said);

#endif
