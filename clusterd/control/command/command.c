/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/command/private.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record_messages.h"
#include "clusterd/runtime.h"
#include "clusterd/secrets.h"
#include "domain/definition.h"
#include "domain/hardware.h"
#include "messages/cluster.h"
#include "wire/command.h"
#include "wire/json.h"
#include "wire/limits.h"

enum { NUMBER_DIGITS = 16 };

/* ---------------------------------------------------------------- keys of a request */

const char *command_text(const struct command_builder *builder, const char *key)
{
	const json_t *value = json_object_get(builder->request, key);
	const char *text = json_string_value(value);

	/* A zero byte would hide what follows it from every check. */
	return text && strlen(text) == json_string_length(value) ? text : NULL;
}

bool command_given(const struct command_builder *builder, const char *key)
{
	return json_object_get(builder->request, key) != NULL;
}

int command_need_text(struct command_builder *builder, const char *key, const char **ret)
{
	const char *text = command_text(builder, key);

	if (!text || !*text)
		return REFUSE(builder, "bad-request", MSG_REQUEST_NO_TEXT, key);
	*ret = text;
	return 0;
}

int command_take_bool(struct command_builder *builder, const char *key, bool *value)
{
	const json_t *json = json_object_get(builder->request, key);

	if (json && !json_is_boolean(json))
		return REFUSE(builder, "bad-request", MSG_REQUEST_NO_BOOLEAN, key);
	if (json)
		*value = json_is_true(json);
	return 0;
}

int command_take_number(struct command_builder *builder, const char *key, uint32_t *value)
{
	const json_t *json = json_object_get(builder->request, key);

	if (json && (!json_is_integer(json) || json_integer_value(json) < 0 ||
		     json_integer_value(json) > UINT32_MAX))
		return REFUSE(builder, "bad-request", MSG_REQUEST_NO_NUMBER, key);
	if (json)
		*value = (uint32_t)json_integer_value(json);
	return 0;
}

/* "0x" and 16 hex digits, or a number; what the reader writes may come back. */
int command_take_id(struct command_builder *builder, const char *key, uint64_t *value)
{
	const json_t *json = json_object_get(builder->request, key);
	const char *text = json_string_value(json);
	char *end = NULL;

	if (!json)
		return 0;
	if (json_is_integer(json) && json_integer_value(json) > 0) {
		*value = (uint64_t)json_integer_value(json);
		return 0;
	}
	if (text && strncmp(text, "0x", 2) == 0 && isxdigit((unsigned char)text[2]) &&
	    strlen(text) <= 2 + NUMBER_DIGITS) {
		*value = strtoull(text + 2, &end, 16);
		if (*end == '\0' && *value != 0)
			return 0;
	}
	return REFUSE(builder, "bad-request", MSG_REQUEST_NO_HEX, key);
}

int command_take_word(struct command_builder *builder, const char *key,
		      const ProtobufCEnumDescriptor *type, int *value)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	const char *text = command_text(builder, key);

	if (!command_given(builder, key))
		return 0;
	if (text && wire_enum_value(type, text, value) == 0)
		return 0;
	wire_enum_explain(type, key, text ? text : "", &why);
	return REFUSE(builder, "invalid", "%s", buf_str(&why));
}

int command_find_node(struct command_builder *builder, const char *name, uint32_t *ret)
{
	const Wire__Node *node = name ? state_node_named(builder->source->state, name) : NULL;

	if (!node)
		return REFUSE(builder, "no-such", MSG_NODE_NO_SUCH, name ? name : "");
	*ret = (uint32_t)node->id;
	return 0;
}

/* The keys of vm_set are shorter than those of vm-add. */
static int refuse_twice(struct command_builder *builder, const char *key, const char *name)
{
	const char *word = strcmp(key, "possible_owners") == 0	  ? "owners"
			   : strcmp(key, "preferred_owners") == 0 ? "prefer"
								  : key;

	return REFUSE(builder, "invalid", MSG_REQUEST_NODE_TWICE, word, name);
}

/* A list of node names as node ids. */
int command_take_nodes(struct command_builder *builder, const char *key, size_t *n,
		       uint32_t **nodes)
{
	const json_t *list = json_object_get(builder->request, key);
	int error = 0;

	if (!list)
		return 0;
	if (!json_is_array(list) || json_array_size(list) > WIRE_LIST_MAX)
		return REFUSE(builder, "bad-request", MSG_REQUEST_NO_NODES, key);
	*nodes = mem_new_array(uint32_t, json_array_size(list));
	for (size_t i = 0; !error && i < json_array_size(list); i++) {
		const char *name = json_string_value(json_array_get(list, i));

		error = command_find_node(builder, name, &(*nodes)[i]);
		*n = i + 1;
		for (size_t j = 0; !error && j < i; j++)
			if ((*nodes)[j] == (*nodes)[i])
				error = refuse_twice(builder, key, name);
	}
	return error;
}

int command_only_keys(struct command_builder *builder, const char *const *keys)
{
	const char *name;
	json_t *value;

	json_object_foreach((json_t *)builder->request, name, value) {
		bool known = strcmp(name, "id") == 0 || strcmp(name, "do") == 0 ||
			     strcmp(name, "request") == 0 || strcmp(name, "plan") == 0;

		for (size_t i = 0; !known && keys[i]; i++)
			known = strcmp(name, keys[i]) == 0;
		if (!known)
			return REFUSE(builder, "bad-request", MSG_REQUEST_KEY_UNKNOWN,
				      command_text(builder, "do"), name);
	}
	return 0;
}

bool command_has_feature(const struct command_builder *builder, enum feature feature)
{
	return feature_level(builder->source->state) >= feature;
}

int command_need_feature(struct command_builder *builder, enum feature feature)
{
	if (command_has_feature(builder, feature))
		return 0;
	return REFUSE(builder, "wrong-state", MSG_REQUEST_NEEDS_LEVEL, (unsigned)feature,
		      feature_level(builder->source->state));
}

/* ---------------------------------------------------------------- command */

/* The commands that operators may send; everything else in the schema is between daemons. */
static const char *const bodies[] = {
	"vm_remove", "vm_set", "vm_want", "vm_move", "vm_cancel", "vm_accept", "fence_remove",
	"fence_test", "volume_add", "volume_remove", "volume_set", "setting_set", "node_set",
	"feature_raise",
	"node_add", "node_readdress", "node_remove", "node_drain", "node_resume",
	"node_dead", "cluster_disarm", "cluster_arm", "incident_answer",
	"cluster_stop", "cluster_start", "validation_keep", "node_rehearse", "soak_step",
	"ring_begin", "peer_set", "replica_ask", "key_set", "channel_report", "notice",
	"maintain_ask", "maintain_step", "job_state", "job_cancel", "balance_pause", "network_set",
	"backup_encrypt", "rekey_begin", "rekey_report", "certificate_report", "backup_policy_set",
	"switch_set", "grant_set", "acknowledgement_set", "test_boot_ask", "test_boot_report",
};

/* A change that is a list of nodes, "n1,n2", with each of them once. */
static int check_names(struct command_builder *builder, const Wire__Param *change)
{
	_cleanup_(freep) char *copy = mem_strdup(change->value);
	char *rest = copy, *name;

	if (strcmp(change->key, "owners") != 0 && strcmp(change->key, "prefer") != 0)
		return 0;
	while ((name = strsep(&rest, ",")) != NULL)
		for (const char *word = copy; *name && word < name; word += strlen(word) + 1)
			if (strcmp(word, name) == 0)
				return refuse_twice(builder, change->key, name);
	return 0;
}

int command_check_vm_settings(struct command_builder *builder, const Wire__VmSet *set)
{
	int error = 0;

	for (size_t i = 0; !error && i < set->n_changes; i++) {
		error = check_names(builder, set->changes[i]);
		if (!error)
			error = command_check_vm_key(builder, set->changes[i]->key,
						     set->changes[i]->value);
	}
	return error;
}

/* Apply compares the revision and removes the VM in one step. */
static int guard_removal(struct command_builder *builder)
{
	if (builder->command->body_case != WIRE__COMMAND__BODY_VM_REMOVE)
		return REFUSE(builder, "bad-request", MSG_REQUEST_KEY_UNKNOWN,
			      wire_command_name(builder->command), "revision");
	return command_need_feature(builder, FEATURE_VM_APPLY)
		       ?: command_take_settings(builder, builder->command->vm_remove->name);
}

static int make_command(struct command_builder *builder)
{
	static const char *const keys[] = { "command", "secret", "revision", NULL };
	json_t *json = json_object_get(builder->request, "command");
	const char *name = json_object_iter_key(json_object_iter(json));
	ProtobufCMessage *command = NULL;
	char why[WHY_SIZE];
	bool allowed = false;
	int error = command_only_keys(builder, keys);

	if (error)
		return error;
	if (!json_is_object(json) || json_object_size(json) != 1)
		return REFUSE(builder, "bad-request", MSG_REQUEST_NO_COMMAND);
	for (size_t i = 0; i < ARRAY_SIZE(bodies); i++)
		allowed |= strcmp(bodies[i], name) == 0;
	if (!allowed)
		return REFUSE(builder, "bad-request", MSG_REQUEST_COMMAND_RESERVED, name);
	error = wire_from_json(json, &wire__command__descriptor, &command, why, sizeof(why));
	if (error)
		return REFUSE(builder, "invalid", "%s", why);
	wire_free(builder->command);
	builder->command = (Wire__Command *)(void *)command;
	/* null is the same as nothing. */
	if (builder->command->body_case == WIRE__COMMAND__BODY__NOT_SET)
		return REFUSE(builder, "bad-request", MSG_REQUEST_COMMAND_EMPTY, name);
	if (command_given(builder, "revision"))
		return guard_removal(builder);
	if (builder->command->body_case == WIRE__COMMAND__BODY_ACKNOWLEDGEMENT_SET)
		return command_need_feature(builder, FEATURE_ACKNOWLEDGEMENTS);
	if (builder->command->body_case == WIRE__COMMAND__BODY_VM_SET)
		return command_check_vm_settings(builder, builder->command->vm_set);
	/* Only fence-add and fence-set check the parameters of a device, and seal its secret. */
	if (builder->command->body_case == WIRE__COMMAND__BODY_FENCE_TEST &&
	    builder->command->fence_test->trial)
		return REFUSE(builder, "bad-request", MSG_REQUEST_KEY_UNKNOWN, name, "trial");
	if (builder->command->body_case == WIRE__COMMAND__BODY_FENCE_TEST &&
	    builder->command->fence_test->off)
		return command_need_feature(builder, FEATURE_HALF_DEAD);
	if (builder->command->body_case == WIRE__COMMAND__BODY_MAINTAIN_ASK)
		return command_check_maintain(builder, builder->command->maintain_ask);
	if (builder->command->body_case == WIRE__COMMAND__BODY_NETWORK_SET ||
	    builder->command->body_case == WIRE__COMMAND__BODY_SWITCH_SET)
		return command_need_feature(builder, FEATURE_NETWORKS);
	if (builder->command->body_case == WIRE__COMMAND__BODY_TEST_BOOT_ASK ||
	    builder->command->body_case == WIRE__COMMAND__BODY_TEST_BOOT_REPORT)
		return command_need_feature(builder, FEATURE_TEST_BOOTS);
	if (builder->command->body_case == WIRE__COMMAND__BODY_GRANT_SET)
		return command_need_feature(builder, FEATURE_GRANTS);
	if (builder->command->body_case == WIRE__COMMAND__BODY_REKEY_BEGIN)
		return command_need_feature(builder, FEATURE_REKEY);
	if (builder->command->body_case == WIRE__COMMAND__BODY_REKEY_REPORT)
		return command_reseal(builder, builder->command->rekey_report);
	if (builder->command->body_case == WIRE__COMMAND__BODY_SETTING_SET)
		return command_check_setting(builder, builder->command->setting_set);
	if (builder->command->body_case == WIRE__COMMAND__BODY_VOLUME_SET &&
	    command_check_volume_keys(builder, builder->command->volume_set))
		return -EINVAL;
	if (builder->command->body_case == WIRE__COMMAND__BODY_VOLUME_ADD &&
	    builder->command->volume_add->volume &&
	    builder->command->volume_add->volume->for_backups &&
	    command_need_feature(builder, FEATURE_BACKUPS))
		return -EINVAL;
	if ((builder->command->body_case == WIRE__COMMAND__BODY_PEER_SET ||
	     builder->command->body_case == WIRE__COMMAND__BODY_REPLICA_ASK) &&
	    command_need_feature(builder, FEATURE_PEERS))
		return -EINVAL;
	if (builder->command->body_case == WIRE__COMMAND__BODY_PEER_SET &&
	    builder->command->peer_set->room_bytes &&
	    command_need_feature(builder, FEATURE_PEER_ROOM))
		return -EINVAL;
	if (builder->command->body_case == WIRE__COMMAND__BODY_PEER_SET &&
	    builder->command->peer_set->new_token && command_need_feature(builder, FEATURE_REKEY))
		return -EINVAL;
	if (builder->command->body_case >= WIRE__COMMAND__BODY_KEY_SET &&
	    builder->command->body_case <= WIRE__COMMAND__BODY_NOTICE &&
	    command_need_feature(builder, FEATURE_OUTSIDE))
		return -EINVAL;
	return command_volume_secret(builder);
}

/* ---------------------------------------------------------------- any of them */

static const struct {
	const char *verb;
	int (*make)(struct command_builder *builder);
} verbs[] = {
	{ "command", make_command },         { "vm-add", command_vm_add },
	{ "vm-edit", command_vm_edit },      { "vm-size", command_vm_size },
	{ "vm-disk-add", command_disk_add }, { "vm-disk-remove", command_disk_remove },
	{ "vm-nic-add", command_nic_add },   { "vm-nic-remove", command_nic_remove },
	{ "vm-disk-set", command_disk_set }, { "vm-disk-grow", command_disk_grow },
	{ "vm-nic-set", command_nic_set },   { "vm-rename", command_vm_rename },
	{ "vm-cd-insert", command_cd_insert },
	{ "vm-cd-eject", command_cd_eject }, { "vm-boot", command_vm_boot },
	{ "vm-discard-edit", command_discard_edit },
	{ "vm-apply", command_vm_apply },
	{ "vm-disk-move", command_disk_move },
	{ "vm-snapshot-add", command_snapshot_add },
	{ "vm-snapshot-remove", command_snapshot_remove },
	{ "vm-snapshot-revert", command_snapshot_revert },
	{ "vm-backup", command_backup },     { "vm-backup-failed", command_backup_failed },
	{ "cluster-backup", command_cluster_backup },
	{ "channel-set", command_channel_set },
	{ "fence-add", command_fence_add },  { "fence-set", command_fence_set },
};

bool command_knows(const char *verb)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (strcmp(verbs[i].verb, verb) == 0)
			return true;
	return false;
}

static int add_to_digest(const char *data, size_t size, void *digest)
{
	*(uint64_t *)digest = digest_add(*(uint64_t *)digest, data, size);
	return 0;
}

/*
 * Distinguishes two requests with the same number. The command would not do: it contains random and
 * looked-up values. A secret is left out, for the digest would help to guess it.
 */
static uint64_t digest_asked(const json_t *request)
{
	json_t *asked = json_copy((json_t *)request);
	uint64_t digest = digest_start();

	json_object_del(asked, "id");
	json_object_del(asked, "request");
	json_object_del(asked, "secret");
	json_dump_callback(asked, add_to_digest, &digest, JSON_COMPACT | JSON_SORT_KEYS);
	json_decref(asked);
	return digest_finish(digest);
}

/* Identifies a request by its number, which the client may have given, and its content. */
static int command_identify(struct command_builder *builder)
{
	bool plan;

	builder->id = builder->source->random;
	builder->asked = digest_asked(builder->request);
	if (command_take_bool(builder, "plan", &plan) < 0)
		return -EINVAL;
	return command_take_id(builder, "request", &builder->id);
}

/* The effects of a request must not cause its repetition to be refused. */
static bool is_answered(const struct command_builder *builder)
{
	const Wire__Request *before = state_get(builder->source->state, WIRE__TABLE__TABLE_REQUEST,
						builder->id);

	return before && before->asked == builder->asked;
}

static int command_build_body(struct command_builder *builder, const char *verb)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (strcmp(verbs[i].verb, verb) == 0)
			return verbs[i].make(builder);
	return REFUSE(builder, "bad-request", MSG_REQUEST_UNKNOWN, verb);
}

static int command_finish(struct command_builder *builder)
{
	const struct command_source *source = builder->source;
	_cleanup_(buf_free) struct buf packed = { 0 };
	Wire__Command *command = builder->command;
	const char *field = NULL;
	Wire__Command *said;
	int error;

	command_list_changes(builder);
	command->request = builder->id;
	command->asked = builder->asked;
	command->time_ms = source->wall_ms;
	command->node = source->node;
	command->boot_id = source->boot_id;
	wire_set(&command->who, source->who);
	said = record_keep_messages(&command->base, feature_level(source->state));
	if (said) {
		wire_free(command);
		command = builder->command = said;
	}
	error = wire_command_pack(command, &packed, &field);
	if (error == -EMSGSIZE)
		return REFUSE(builder, "limit", MSG_REQUEST_FIELD_TOO_LARGE,
			      field ? field : "command");
	if (error)
		return REFUSE(builder, "invalid", MSG_REQUEST_FIELD_UNCLEAN,
			      field ? field : "command");
	return 0;
}

int command_make(const char *verb, const json_t *request, const struct command_source *source,
		 Wire__Command **ret, struct api_error *ret_refusal)
{
	struct command_builder builder = { .source = source,
					   .request = request,
					   .refusal = ret_refusal };
	int error;

	builder.command = wire_new(&wire__command__descriptor);
	error = command_identify(&builder);
	if (!error && !is_answered(&builder))
		error = command_build_body(&builder, verb);
	if (!error)
		error = command_finish(&builder);
	if (error) {
		wire_free(builder.command);
		return error;
	}
	*ret = builder.command;
	return 0;
}
