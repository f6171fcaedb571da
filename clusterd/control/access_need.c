/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/access_need.h"

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/text.h"

/*
 * The fields are listed, too: others name a file that root writes, copy and delete disks, or vouch
 * for a fence device. The first row that has all fields of a request counts.
 */
static const struct operation {
	const char *name;
	enum role role;
	enum vm_right right;
	const char *fields;
} operations[] = {
	{ "vm_want", ROLE_OPERATOR, VM_RIGHT_USE, "name,wanted,force,action,cold,now" },
	{ "vm_want", ROLE_OPERATOR, VM_RIGHT_MOVE, "name,wanted,force,action,cold,now,node" },
	{ "vm_move", ROLE_OPERATOR, VM_RIGHT_MOVE, "name,to,how,plan" },
	{ "vm_cancel", ROLE_OPERATOR, VM_RIGHT_MOVE, "name" },
	{ "node_drain", ROLE_OPERATOR, VM_RIGHT_NONE, "name,for_s,shutdown" },
	{ "node_resume", ROLE_OPERATOR, VM_RIGHT_NONE, "name,failback" },
	{ "fence_test", ROLE_OPERATOR, VM_RIGHT_NONE, "name,node,on" },
	{ "balance_pause", ROLE_OPERATOR, VM_RIGHT_NONE, "for_s,reason,resume" },
	/* A revert, a restore and a new CD name files, so only root asks for them for an owner. */
	{ "vm-snapshot-add", ROLE_ADMINISTRATOR, VM_RIGHT_KEEP,
	  "name,snapshot,memory,freeze,description" },
	{ "vm-snapshot-remove", ROLE_ADMINISTRATOR, VM_RIGHT_KEEP, "name,snapshot" },
	{ "vm-backup", ROLE_ADMINISTRATOR, VM_RIGHT_KEEP, "name,freeze" },
	{ "vm-cd-eject", ROLE_ADMINISTRATOR, VM_RIGHT_KEEP, "name,target,force,next_start" },
};

static bool has_only_its_fields(const struct operation *operation, json_t *body, bool is_request)
{
	const char *name;
	json_t *value;

	json_object_foreach(body, name, value)
		if (!json_is_false(value) && !text_list_has(operation->fields, name) &&
		    !(is_request && text_list_has("id,do,request,plan", name)))
			return false;
	return json_is_object(body);
}

struct access_need access_need_of_change(const json_t *request)
{
	enum { VERB_MAX = 40 };
	struct access_need need = { field_text(request, "do"), ROLE_ADMINISTRATOR };
	json_t *command = json_object_get(request, "command"), *body = (json_t *)request;
	const char *name = json_object_iter_key(json_object_iter(command));

	if (field_is(request, "do", "command")) {
		if (json_object_size(command) != 1 || !text_valid_name(name, VERB_MAX) ||
		    strchr(name, '-'))
			return need;
		need.verb = name;
		body = json_object_get(command, name);
	}
	if (strncmp(need.verb, "vm", 2) == 0)
		need.vm = field_text(body, "name");
	need.is_for_job = text_list_has("job_state,volume_set", need.verb);
	/* A restore asks for the plan of its edit before it copies, and for the edit afterwards. */
	need.takes_room = strcmp(need.verb, "vm-snapshot-add") == 0 ||
			  (strcmp(need.verb, "vm-edit") == 0 && field_true(request, "plan"));
	need.saves_memory = need.takes_room && field_true(request, "memory");
	for (size_t i = 0; i < ARRAY_SIZE(operations); i++) {
		if (strcmp(operations[i].name, need.verb) != 0 ||
		    !has_only_its_fields(&operations[i], body, body == request))
			continue;
		need.role = operations[i].role;
		need.right = operations[i].right;
		need.begins_backup = strcmp(need.verb, "vm-backup") == 0;
		break;
	}
	return need;
}
