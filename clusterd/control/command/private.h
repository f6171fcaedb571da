/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_COMMAND_PRIVATE_H
#define CLUSTERD_CONTROL_COMMAND_PRIVATE_H

/*
 * Builds a command of the log from a client's request, whose keys are taken one by one. Only for
 * command*.c.
 *
 * Functions that return int return 0, or -EINVAL with the refusal of the request. A key that is
 * not there leaves the value as it was.
 */

#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "clusterd/control/command/command.h"
#include "clusterd/core/state/feature.h"
#include "wire/json.h"
#include "wire/limits.h"
#include "wire/message.h"

enum { WHY_SIZE = 500 };

struct command_builder {
	const struct command_source *source;
	const json_t *request;
	uint64_t id, asked;	/* of the request, as in the command */
	Wire__Command *command;
	struct api_error *refusal;
	/* These three steer command_settle_cards(). */
	const Wire__Network *network;	/* all cards are put on it; may be NULL */
	const char *placed;		/* the address of a card whose place was chosen; or NULL */
	bool has_memory;		/* the guest comes back with the cards that it had */
};

#define REFUSE(builder, ...) (refuse((builder)->refusal, __VA_ARGS__), -EINVAL)

bool command_given(const struct command_builder *builder, const char *key);
/* Borrowed from the request; NULL: there is none, or one with a zero byte in it. */
const char *command_text(const struct command_builder *builder, const char *key);
int command_need_text(struct command_builder *builder, const char *key, const char **ret);
int command_take_bool(struct command_builder *builder, const char *key, bool *value);
int command_take_number(struct command_builder *builder, const char *key, uint32_t *value);
/* "0x" and 16 hex digits, or a number; what the reader writes may come back. */
int command_take_id(struct command_builder *builder, const char *key, uint64_t *value);
int command_take_word(struct command_builder *builder, const char *key,
		      const ProtobufCEnumDescriptor *type, int *value);
/* A list of node names as node ids, which the caller frees. */
int command_take_nodes(struct command_builder *builder, const char *key, size_t *n,
		       uint32_t **nodes);
int command_find_node(struct command_builder *builder, const char *name, uint32_t *ret);
/* No other keys than these, and those that every request has. Ends with NULL. */
int command_only_keys(struct command_builder *builder, const char *const *keys);

bool command_has_feature(const struct command_builder *builder, enum feature feature);
/* Refuses with the way to that level, where apply must answer as the oldest version does. */
int command_need_feature(struct command_builder *builder, enum feature feature);
/* The same for a setting of a VM, if that needs one. */
int command_check_vm_key(struct command_builder *builder, const char *key, const char *value);

/* The same for all settings of a command. It also refuses a node that is named twice. */
int command_check_vm_settings(struct command_builder *builder, const Wire__VmSet *set);
/* Adds the keys "set" and "revision" to the command's `also`, for the VM of that name. */
int command_take_settings(struct command_builder *builder, const char *name);
/* Adds the differences that the command makes in a definition to its `changes`. */
void command_list_changes(struct command_builder *builder);
/* Adds a difference that no definition shows. */
void command_list_change(struct command_builder *builder, const char *key, const char *before,
			 const char *after);

/* The VM that "name" names. */
int command_take_vm(struct command_builder *builder, const Wire__Vm **ret);
/*
 * A definition that the cluster takes for that VM, whose uuid it gets if it has none. A file on a
 * volume of the cluster is not local.
 */
struct domain;
int command_definition(struct command_builder *builder, const char *xml, const Wire__Vm *vm,
		       struct domain **ret);

/* The network that "net" names; NULL without that key. */
int command_take_network(struct command_builder *builder, const Wire__Network **ret);
/*
 * Gives the cards of a definition the names of their networks, and the ports that their bridges
 * need. A card whose name stands for another bridge or VLAN here is moved there. ret_xml gets the
 * new text, for free(), or NULL if the definition stays as it is.
 */
int command_settle_cards(struct command_builder *builder, const Wire__Vm *vm,
			 const struct domain *domain, char **ret_xml);

/* Seals a secret for the device or volume of that name (clusterd/secrets.h). */
int command_seal(struct command_builder *builder, const char *name, const char *secret,
		 ProtobufCBinaryData *ret);

/*
 * The parts of a request about a fence device: one parameter of its agent; a node that it fences;
 * its secret, as lines key=value, NULL if none is given; and whether the agent is on this node.
 */
int command_fence_param(struct command_builder *builder, const char *key, const json_t *value);
int command_fence_target(struct command_builder *builder, const json_t *json,
			 Wire__FenceTarget *target);
int command_fence_secret(struct command_builder *builder, const char **ret_secret);
int command_fence_agent(struct command_builder *builder, const char *agent);
/* With the key "try", turns the command that saves a device into one that only tests it. */
int command_fence_trial(struct command_builder *builder);

/* The "secret" that comes beside a command; only those about volumes have one. */
int command_volume_secret(struct command_builder *builder);
/* Refuses keys that wait for a feature level; apply would only call them unknown. */
int command_check_volume_keys(struct command_builder *builder, const Wire__VolumeSet *set);

/* Refuses what would have a node run a program. */
int command_check_setting(struct command_builder *builder, const Wire__SettingSet *set);

/* These build the command of a request, one for each verb. */
int command_vm_add(struct command_builder *builder);
int command_vm_edit(struct command_builder *builder);
int command_vm_apply(struct command_builder *builder);
int command_vm_rename(struct command_builder *builder);
int command_vm_size(struct command_builder *builder);
int command_disk_add(struct command_builder *builder);
int command_disk_remove(struct command_builder *builder);
int command_discard_edit(struct command_builder *builder);
int command_cd_insert(struct command_builder *builder);
int command_cd_eject(struct command_builder *builder);
/* Refuses an edit that puts a VM's disk into a drive. */
int command_check_media(struct command_builder *builder, const Wire__Vm *vm,
			const Wire__Essence *edited);
int command_vm_boot(struct command_builder *builder);
/* Turns an edit that changes only the medium of one drive into a change of the running guest. */
void command_edit_medium(struct command_builder *builder, const Wire__Vm *vm);
int command_disk_set(struct command_builder *builder);
int command_disk_grow(struct command_builder *builder);
int command_disk_move(struct command_builder *builder);
int command_nic_add(struct command_builder *builder);
int command_nic_set(struct command_builder *builder);
int command_nic_remove(struct command_builder *builder);
int command_snapshot_add(struct command_builder *builder);
int command_snapshot_remove(struct command_builder *builder);
int command_snapshot_revert(struct command_builder *builder);
int command_backup(struct command_builder *builder);
int command_backup_failed(struct command_builder *builder);
int command_cluster_backup(struct command_builder *builder);
int command_channel_set(struct command_builder *builder);
int command_fence_add(struct command_builder *builder);
int command_fence_set(struct command_builder *builder);

/* command/rekey.c: adds the secrets that still have the old key to a report of RESEAL. */
int command_reseal(struct command_builder *builder, Wire__RekeyReport *report);

/* command/maintain.c: also fills in the time at which it begins. */
int command_check_maintain(struct command_builder *builder, Wire__MaintainAsk *ask);

#endif
