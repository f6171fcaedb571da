/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_ACCESS_NEED_H
#define CLUSTERD_CONTROL_ACCESS_NEED_H

/* The role or right that a request needs (access.h). The default is the role administrator. */

#include <jansson.h>

#include "api/role.h"

struct access_need {
	const char *verb;	/* for the log */
	enum role role;		/* the least for the whole cluster */
	enum vm_right right;	/* for the VM, in place of that role; VM_RIGHT_NONE: none does */
	const char *vm;		/* its name; NULL: the request is about no VM */
	bool takes_room;	/* on the volumes of the VM's disks */
	bool saves_memory;	/* which may go to yet another volume */
	bool begins_backup;
	bool is_for_job;	/* an owner's restore asks for this, although it names no VM */
};

/* The texts are borrowed from the request. */
struct access_need access_need_of_change(const json_t *request);

#endif
