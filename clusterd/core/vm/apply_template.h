/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules of templates and clones (template.h). False: the command is refused. */
#ifndef CLUSTERD_CORE_VM_APPLY_TEMPLATE_H
#define CLUSTERD_CORE_VM_APPLY_TEMPLATE_H

#include "clusterd/core/state/apply_context.h"

/* The VM may be a template, or none, as its changed copy says. */
bool apply_template_fits(struct apply *apply, const Wire__Vm *vm);

/* No other VM is built on its images. */
bool apply_template_unused(struct apply *apply, const Wire__Vm *vm);

/* The VM of that name gains no disk to write on which another VM is built. */
bool apply_template_spared(struct apply *apply, const char *name, const Wire__Essence *essence);

/* A new VM may be a template, and its source is as it was before its disks were read. */
bool apply_template_may_add(struct apply *apply, const Wire__VmAdd *add);

/* Gives a clone those settings of its source that VmAdd does not carry; it borrows texts. */
void apply_clone_inherit(struct apply *apply, const Wire__VmOrigin *origin, Wire__Vm *vm);
void apply_clone_tell(struct apply *apply, const Wire__VmOrigin *origin, const Wire__Vm *vm);

#endif
