/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * YAML blanks: finds the characters that look like spaces in an editor, and for which cloud-init
 * cannot read a file. Only the guest's log would tell, and nobody can log in to read that. It is no
 * parser, so what it finds is a reason to warn, not to refuse.
 */
#ifndef CLUSTERCTL_VM_CLONE_YAML_BLANKS_H
#define CLUSTERCTL_VM_CLONE_YAML_BLANKS_H

/* The first of them, like "a tab", and its line; NULL: there is none. */
const char *yaml_blanks_flaw(const char *text, unsigned *ret_line);

#endif
