/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/limits.h"

#include <assert.h>
#include <errno.h>
#include <stdint.h>
#include <string.h>

#include "base/cleanup.h"
#include "wire/schema.pb-c.h"

enum { FIELD_NUMBER_MAX = (1 << 29) - 1 };	/* of the protobuf encoding */

struct limit {
	const char *message;		/* NULL: every message with such a field */
	const char *field;
	size_t size;			/* bytes of a string or byte string; 0 = default */
	size_t count;			/* elements of a list; 0 = default */
	bool lines;			/* line breaks and tabs are fine */
};

/*
 * The first row that fits holds. A limit may be raised in a later version only together
 * with the protocol number (protocol.c): an older one would refuse the frame and lose its
 * round. Larger records wait for a feature level as well.
 */
static const struct limit limits[] = {
	{ "Vm", "xml", WIRE_XML_MAX, 0, true },
	{ "Vm", "former_xml", WIRE_XML_MAX, 0, true },
	{ "Trial", "xml", WIRE_XML_MAX, 0, true },
	{ "VmEdit", "xml", WIRE_XML_MAX, 0, true },
	{ "VmLive", "xml", WIRE_XML_MAX, 0, true },
	{ "VmChange", "xml", WIRE_XML_MAX, 0, true },
	{ "Told", "details", WIRE_TEXT_MAX, 0, false },
	{ "VmChange", "failure", WIRE_TEXT_MAX, 0, true },
	{ "SnapshotAsk", "xml", WIRE_XML_MAX, 0, true },
	{ "SnapshotStep", "xml", WIRE_XML_MAX, 0, true },
	{ "DiskMoveStep", "xml", WIRE_XML_MAX, 0, true },
	{ "DomSnapshot", "xml", WIRE_XML_MAX, 0, true },
	{ "DomChange", "xml", WIRE_DEVICE_MAX, 0, true },
	{ "DomStart", "xml", WIRE_XML_MAX, 0, true },
	{ "DomRestore", "xml", WIRE_XML_MAX, 0, true },
	{ "DomainNews", "live_xml", WIRE_XML_MAX, 0, true },
	{ "AgentReply", "xml", WIRE_XML_MAX, 0, true },
	{ "BackupOrder", "xml", WIRE_XML_MAX, 0, true },

	{ "Append", "command", WIRE_COMMAND_MAX, 0, false },
	{ "Entry", "command", WIRE_COMMAND_MAX, 0, false },
	{ "Record", "body", WIRE_RECORD_MAX, 0, false },
	{ "LogChunk", "entries", 0, 4096, false },
	{ "SnapChunk", "records", 0, 4096, false },

	{ "Fence", "secret", WIRE_SECRET_MAX, 0, false },
	{ "FenceCall", "secret", WIRE_SECRET_MAX, 0, false },
	{ "Channel", "secret", WIRE_SECRET_MAX, 0, false },
	{ "Resealed", "before", WIRE_SECRET_MAX, 0, false },
	{ "Resealed", "after", WIRE_SECRET_MAX, 0, false },
	{ "RekeyDeal", "keys", WIRE_FILE_MAX, 0, false },
	{ "Member", "text", WIRE_STRING_MAX, 0, false },
	{ "RekeyReport", "text", WIRE_STRING_MAX, 0, false },
	{ NULL, "offer", 64, 0, false },
	{ NULL, "certificates", 0, 8, false },
	{ "Channel", "params", 0, 8, false },
	{ "Progress", "obstacle", WIRE_TEXT_MAX, 0, false },
	{ "Told", "key", 100, 0, false },
	{ "Notice", "items", 0, 16, false },
	{ "ValueChange", "before", WIRE_VALUE_MAX, 0, false },
	{ "ValueChange", "after", WIRE_VALUE_MAX, 0, false },
	{ "VmHistory", "events", WIRE_RECORD_MAX, 4096, false },
	{ "Outbox", "told", 0, 128, false },
	{ "Outbox", "reported", 0, 256, false },
	{ "Maintenance", "run", WIRE_TEXT_MAX, 0, true },
	{ "Maintenance", "before", WIRE_TEXT_MAX, 0, true },
	{ "Maintenance", "after", WIRE_TEXT_MAX, 0, true },
	{ NULL, "versions", WIRE_FILE_MAX, 0, true },

	{ "JoinAsk", "links", 0, 8, false },
	{ "JoinAsk", "addresses", 0, 64, false },
	{ "JoinAsk", "request", WIRE_FILE_MAX, 0, false },
	{ "JoinAnswer", "files", 0, 8, false },
	{ "JoinFile", "body", WIRE_FILE_MAX, 0, false },
	{ "JoinHost", "findings", 0, 512, false },
	{ "Trait", "value", WIRE_SET_MAX, 0, false },

	{ "Disk", "source", WIRE_PATH_MAX, 0, false },
	{ "Disk", "chain", WIRE_PATH_MAX, 0, false },
	{ "SnapshotLayer", "below", WIRE_PATH_MAX, 0, false },
	{ "SnapshotLayer", "top", WIRE_PATH_MAX, 0, false },
	{ "DiskMove", "from", WIRE_PATH_MAX, 0, false },
	{ "DiskMove", "to", WIRE_PATH_MAX, 0, false },
	{ "BackupOrder", "program", WIRE_PATH_MAX, 0, false },
	{ "PeerOrder", "stores", WIRE_PATH_MAX, 0, false },
	{ "AgentReply", "vms", 0, WIRE_SITE_VMS_MAX, false },
	{ "BackupOrder", "seed", WIRE_PATH_MAX, 0, false },
	{ "VmSnapshot", "definition", WIRE_PATH_MAX, 0, false },
	{ "VmSnapshot", "variables", WIRE_PATH_MAX, 0, false },
	{ NULL, "unused", WIRE_PATH_MAX, 2048, false },
	{ "Essence", "devices", 512, 256, false },
	{ "Essence", "local_state", WIRE_PATH_MAX, 0, false },
	{ "Essence", "state", WIRE_PATH_MAX, 0, false },
	{ NULL, "image", WIRE_PATH_MAX, 0, false },
	{ "Volume", "target", WIRE_PATH_MAX, 0, false },
	{ "Volume", "leftovers", 0, 256, false },
	{ "Volume", "disks", 0, 256, false },
	{ "VolumeReport", "found", 0, 256, false },
	{ "Volume", "refusal", WIRE_TEXT_MAX, 0, true },
	{ "VolumeNews", "found", 0, 256, false },
	{ NULL, "trial_reason", WIRE_TEXT_MAX, 0, true },
	{ "VolumeDisk", "name", 2 * WIRE_NAME_MAX + 1, 0, false },
	{ NULL, "emulator", WIRE_PATH_MAX, 0, false },
	{ "Essence", "loader", WIRE_PATH_MAX, 0, false },
	{ "Essence", "nvram_template", WIRE_PATH_MAX, 0, false },
	{ "NodeFacts", "machines", WIRE_SET_MAX, 0, false },
	{ NULL, "cpu_features", WIRE_SET_MAX, 0, false },
	{ NULL, "cpu_unlisted", WIRE_SET_MAX, 0, false },
	{ NULL, "cpu_basic", WIRE_SET_MAX, 0, false },
	{ NULL, "cpu_models", WIRE_SET_MAX, 0, false },
	{ NULL, "cpu_known", WIRE_SET_MAX, 0, false },
	{ "CpuGiven", "require", WIRE_SET_MAX, 0, false },
	{ "CpuGiven", "disable", WIRE_SET_MAX, 0, false },
	{ "TestBoot", "screenshot", WIRE_PATH_MAX, 0, false },
	{ NULL, "shared_paths", WIRE_PATH_MAX, 0, false },
	{ "NodeFacts", "lacks", WIRE_PATH_MAX, 256, false },
	{ NULL, "disk_names", WIRE_PATH_MAX, 0, false },
	{ "Watch", "local", WIRE_PATH_MAX, 256, false },
	{ "Watch", "elsewhere", 0, 256, false },
	{ "Watch", "files", 0, 2048, false },
	{ "NeededFile", "path", WIRE_PATH_MAX, 0, false },
	{ "NeededFile", "vms", 0, 2048, false },
	{ "SameDisk", "disk", WIRE_PATH_MAX, 0, false },
	{ "AgentReply", "lasting", WIRE_PATH_MAX, 0, false },
	{ "SameDisk", "others", WIRE_PATH_MAX, 4096, false },
	{ NULL, "path", WIRE_PATH_MAX, 0, false },

	{ "NetAddress", "cards", 0, WIRE_CARDS_MAX, false },
	{ "VolumeRoute", "cards", 0, WIRE_CARDS_MAX, false },
	{ NULL, "uplinks", 0, WIRE_CARDS_MAX, false },
	{ "Cluster", "networks", 0, WIRE_NETWORKS_MAX, false },
	{ "Grants", "grants", 0, WIRE_GRANTS_MAX, false },
	{ "Switch", "turn_vlans", 0, WIRE_VLANS_MAX, false },
	{ "SwitchOrder", "trunk", 4096 / 8, 0, false },
	{ "SwitchOrder", "vlans", 0, WIRE_VLANS_MAX, false },
	{ "SwitchProof", "proven", 0, WIRE_VLANS_MAX, false },
	{ "SwitchProof", "broken", 0, WIRE_VLANS_MAX, false },
	{ "SwitchProof", "small", 0, WIRE_VLANS_MAX, false },
	{ "SwitchProof", "barred", 0, WIRE_VLANS_MAX, false },
	{ "SwitchHeard", "vlans", 0, WIRE_VLANS_MAX, false },
	{ "SwitchHeard", "small", 0, WIRE_VLANS_MAX, false },
	{ "SwitchHeard", "large", 0, WIRE_VLANS_MAX, false },
	{ "SwitchSet", "changes", 0, 128, false },
	{ "Switch", "stopped", WIRE_TEXT_MAX, 0, false },

	{ "Watch", "domains", 0, 1024, false },
	{ "Load", "guests", 0, 1024, false },
	{ NULL, "leases", 0, 512, false },
	{ "BeatsOrder", "guests", 0, 65536, false },
	{ "Seen", "findings", 0, 512, false },
	{ "Seen", "host_devices", 0, 256, false },
	{ "LogPart", "gzip", 32 * 1024, 0, false },
	{ "HistoryPart", "points", 32 * 1024, 0, false },
	{ "FenceTarget", "told", 0, 4, false },
	{ "Hello", "pending", 0, 2, false },
	{ "Incident", "tries", 0, 16, false },
	{ "Incident", "vms", 0, 200, false },
	{ "Incident", "yielders", 0, 64, false },
	{ "Excerpt", "lines", 200, 40, false },
	{ "Forecast", "vms", 0, 200, false },
	/* All of them together have to fit into the cluster's record, with what else is there. */
	{ "Validation", "kinds", WIRE_NAME_MAX, 8, false },
	{ "CheckResult", "check", WIRE_NAME_MAX, 0, false },
	{ NULL, "traits", 0, 256, false },
	{ "CheckResult", "detail", WIRE_STRING_MAX, 0, true },

	{ "Vm", "former_names", WIRE_NAME_MAX, 4, false },
	{ "VmEdit", "new_name", WIRE_NAME_MAX, 0, false },
	{ NULL, "name", WIRE_NAME_MAX, 0, false },
	{ NULL, "node_name", WIRE_NAME_MAX, 0, false },

	{ NULL, "text", WIRE_TEXT_MAX, 0, true },
	{ NULL, "reason", WIRE_TEXT_MAX, 0, true },
	{ NULL, "detail", WIRE_TEXT_MAX, 0, true },
	{ NULL, "spoilt", WIRE_TEXT_MAX, 0, true },
	{ "AgentReply", "removed", WIRE_TEXT_MAX, 0, true },
	{ "AgentReply", "skipped", WIRE_TEXT_MAX, 0, true },
	{ "BackupStep", "removed", WIRE_TEXT_MAX, 0, true },
	{ "Vm", "changed_outside", WIRE_TEXT_MAX, 0, true },
	{ "VmLive", "difference", WIRE_TEXT_MAX, 0, true },
	{ "Fence", "test_result", WIRE_TEXT_MAX, 0, true },
	{ "Verdict", "warning", WIRE_TEXT_MAX, 0, true },
	{ "NodeFacts", "agent_reason", WIRE_TEXT_MAX, 0, true },
};

static const struct limit plain;

/* A field within this is within all limits: most are short, and need not be looked up. */
static const struct limit strictest = { NULL, NULL, WIRE_NAME_MAX, 2, false };

static const struct limit *limit_find(const ProtobufCMessageDescriptor *type, const char *field)
{
	for (size_t i = 0; i < ARRAY_SIZE(limits); i++) {
		const struct limit *limit = &limits[i];

		if (limit->field[0] == field[0] && strcmp(limit->field, field) == 0 &&
		    (!limit->message || strcmp(limit->message, type->short_name) == 0))
			return limit;
	}
	return &plain;
}

static size_t limit_size(const struct limit *limit)
{
	return limit->size ? limit->size : WIRE_STRING_MAX;
}

static size_t limit_count(const struct limit *limit)
{
	return limit->count ? limit->count : WIRE_LIST_MAX;
}

/* ---------------------------------------------------------------- the walk */

static int check_message(const ProtobufCMessage *message, unsigned int depth,
			 const char **ret_field);

static int check_string(const char *text, const struct limit *limit)
{
	size_t max = limit_size(limit);
	size_t size;

	if (!text)
		return 0;
	size = strnlen(text, max + 1);
	if (size > max)
		return -EMSGSIZE;
	return wire_text_ok(text, size, limit->lines) ? 0 : -EBADMSG;
}

static int check_enum(const ProtobufCFieldDescriptor *field, int value)
{
	if (field->descriptor != &wire__table__descriptor)
		return 0;
	return protobuf_c_enum_descriptor_get_value(field->descriptor, value) ? 0 : -EBADMSG;
}

/* One value of a field; member points to where the message keeps it. */
static int check_value(const ProtobufCFieldDescriptor *field, const struct limit *limit,
		       const void *member, unsigned int depth, const char **ret_field)
{
	const ProtobufCMessage *child;

	switch (field->type) {
	case PROTOBUF_C_TYPE_STRING:
		return check_string(*(char *const *)member, limit);
	case PROTOBUF_C_TYPE_BYTES:
		return ((const ProtobufCBinaryData *)member)->len <= limit_size(limit) ?
			0 : -EMSGSIZE;
	case PROTOBUF_C_TYPE_ENUM:
		return check_enum(field, *(const int *)member);
	case PROTOBUF_C_TYPE_MESSAGE:
		child = *(ProtobufCMessage *const *)member;
		return child ? check_message(child, depth + 1, ret_field) : 0;
	default:
		return 0;
	}
}

static size_t value_size(const ProtobufCFieldDescriptor *field)
{
	switch (field->type) {
	case PROTOBUF_C_TYPE_STRING:
	case PROTOBUF_C_TYPE_MESSAGE:
		return sizeof(void *);
	case PROTOBUF_C_TYPE_BYTES:
		return sizeof(ProtobufCBinaryData);
	case PROTOBUF_C_TYPE_ENUM:
		return sizeof(int);
	default:
		return 0;		/* numbers have nothing to check */
	}
}

static int check_field(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field,
		       unsigned int depth, const char **ret_field)
{
	const char *base = (const char *)message;
	const char *member = base + field->offset;
	size_t count = 1, step = value_size(field);

	if (step == 0 && field->label != PROTOBUF_C_LABEL_REPEATED)
		return 0;
	if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF &&
	    *(const uint32_t *)(const void *)(base + field->quantifier_offset) != field->id)
		return 0;
	if (field->label == PROTOBUF_C_LABEL_REPEATED) {
		count = *(const size_t *)(const void *)(base + field->quantifier_offset);
		member = *(const char *const *)(const void *)member;
		if (count > limit_count(&strictest) &&
		    count > limit_count(limit_find(message->descriptor, field->name)))
			return -EMSGSIZE;
	}
	if (step == 0)
		return 0;
	for (size_t i = 0; i < count; i++) {
		int r = check_value(field, &strictest, member + i * step, depth, ret_field);

		if (r < 0 && field->type != PROTOBUF_C_TYPE_MESSAGE)
			r = check_value(field, limit_find(message->descriptor, field->name),
					member + i * step, depth, ret_field);
		if (r < 0)
			return r;
	}
	return 0;
}

/*
 * The library lets through field numbers that the encoding does not have, and then cannot
 * read what it packed itself.
 */
static int check_unknown(const ProtobufCMessage *message)
{
	for (unsigned int i = 0; i < message->n_unknown_fields; i++)
		if (message->unknown_fields[i].tag < 1 ||
		    message->unknown_fields[i].tag > FIELD_NUMBER_MAX)
			return -EBADMSG;
	return 0;
}

static int check_message(const ProtobufCMessage *message, unsigned int depth,
			 const char **ret_field)
{
	const ProtobufCMessageDescriptor *type = message->descriptor;

	assert(type && type->magic == PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC);
	if (depth > WIRE_DEPTH_MAX)
		return -EMSGSIZE;
	if (check_unknown(message) < 0) {
		*ret_field = "unknown";
		return -EBADMSG;
	}
	for (unsigned int i = 0; i < type->n_fields; i++) {
		int r = check_field(message, &type->fields[i], depth, ret_field);

		if (r < 0) {
			/* The innermost field that failed has set it already. */
			if (!*ret_field)
				*ret_field = type->fields[i].name;
			return r;
		}
	}
	return 0;
}

int wire_check(const ProtobufCMessage *message, const char **ret_field)
{
	const char *field = NULL;
	int r = check_message(message, 1, &field);

	if (r < 0 && ret_field)
		*ret_field = field;
	return r;
}

static const ProtobufCFieldDescriptor *field_find(const ProtobufCMessageDescriptor *type,
						  const char *field)
{
	return protobuf_c_message_descriptor_get_field_by_name(type, field);
}

size_t wire_field_max(const ProtobufCMessageDescriptor *type, const char *field)
{
	const ProtobufCFieldDescriptor *found = field_find(type, field);

	if (!found || (found->type != PROTOBUF_C_TYPE_STRING &&
		       found->type != PROTOBUF_C_TYPE_BYTES))
		return 0;
	return limit_size(limit_find(type, field));
}

size_t wire_list_max(const ProtobufCMessageDescriptor *type, const char *field)
{
	const ProtobufCFieldDescriptor *found = field_find(type, field);

	if (!found || found->label != PROTOBUF_C_LABEL_REPEATED)
		return 0;
	return limit_count(limit_find(type, field));
}
