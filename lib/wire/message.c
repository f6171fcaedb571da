/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/message.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "wire/limits.h"
#include "wire/utf8.h"

static void *message_allocate(void *context, size_t size)
{
	return mem_resize(NULL, size ? size : 1, 1);
}

static void give_back(void *context, void *memory)
{
	free(memory);
}

/* Ends the process when memory is out; what it gives can be freed by the default one. */
static ProtobufCAllocator allocator = { message_allocate, give_back, NULL };

void *wire_new(const ProtobufCMessageDescriptor *type)
{
	void *message = mem_array(1, type->sizeof_message);

	protobuf_c_message_init(type, message);
	return message;
}

void wire_free(void *message)
{
	if (message)
		protobuf_c_message_free_unpacked(message, &allocator);
}

void wire_pack(const ProtobufCMessage *message, struct buf *out)
{
	size_t size = protobuf_c_message_get_packed_size(message);

	out->len += protobuf_c_message_pack(message, buf_reserve(out, size));
	buf_reserve(out, 0);		/* puts the zero byte behind it */
}

void *wire_parse(const ProtobufCMessageDescriptor *type, const void *data, size_t size)
{
	return protobuf_c_message_unpack(type, &allocator, size, size ? data : (const void *)"");
}

/* Before each piece of memory that did not fit: the next one. */
union beyond {
	union beyond *next;
	max_align_t aligned;
};

static void *take_room(void *context, size_t size)
{
	struct wire_room *room = context;
	union beyond *beyond;
	void *piece;

	if (size <= sizeof(room->bytes) - room->used) {
		piece = room->bytes + room->used;
		room->used += (size + _Alignof(max_align_t) - 1) & -_Alignof(max_align_t);
		return piece;
	}
	beyond = mem_resize(NULL, sizeof(*beyond) + size, 1);
	beyond->next = room->more;
	room->more = beyond;
	return beyond + 1;
}

static void keep_room(void *context, void *memory)
{
}

const void *wire_read(struct wire_room *room, const ProtobufCMessageDescriptor *type,
		      const void *data, size_t size)
{
	ProtobufCAllocator within = { take_room, keep_room, room };

	return protobuf_c_message_unpack(type, &within, size, size ? data : (const void *)"");
}

void wire_room_free(struct wire_room *room)
{
	for (union beyond *beyond = room->more, *next; beyond; beyond = next) {
		next = beyond->next;
		free(beyond);
	}
	room->more = NULL;
	room->used = 0;
}

int wire_unpack(const ProtobufCMessageDescriptor *type, const void *data, size_t size,
		ProtobufCMessage **ret)
{
	_cleanup_(wire_freep) ProtobufCMessage *message = NULL;
	int r;

	message = wire_parse(type, data, size);
	if (!message)
		return -EBADMSG;
	r = wire_check(message, NULL);
	if (r < 0)
		return r;
	*ret = steal_ptr(message);
	return 0;
}

void *wire_open(const ProtobufCMessageDescriptor *type, const void *data, size_t size)
{
	void *message = wire_parse(type, data, size);

	/* Memory cannot be why: what was packed here unpacks. */
	if (!message)
		abort();
	return message;
}

void *wire_dup(const ProtobufCMessage *message)
{
	_cleanup_(buf_free) struct buf packed = { 0 };

	wire_pack(message, &packed);
	return wire_open(message->descriptor, packed.data, packed.len);
}

bool wire_equal(const ProtobufCMessage *a, const ProtobufCMessage *b)
{
	_cleanup_(buf_free) struct buf packed_a = { 0 };
	_cleanup_(buf_free) struct buf packed_b = { 0 };

	if (a->descriptor != b->descriptor)
		return false;
	wire_pack(a, &packed_a);
	wire_pack(b, &packed_b);
	return packed_a.len == packed_b.len &&
	       memcmp(buf_str(&packed_a), buf_str(&packed_b), packed_a.len) == 0;
}

void wire_set(char **field, const char *text)
{
	char *old = *field;

	/* An empty text is the library's own "", which must not be freed. */
	*field = text && *text ? mem_strdup(text) : (char *)protobuf_c_empty_string;
	if (old != (char *)protobuf_c_empty_string)
		free(old);
}

static void map_one(char **text, const ProtobufCMessageDescriptor *type, const char *field,
		    char *(*map)(const char *, void *), void *context)
{
	char *other = *text && **text ? map(*text, context) : NULL;

	if (!other)
		return;
	other[wire_text_fit(other, wire_field_max(type, field))] = '\0';
	wire_set(text, other);
	free(other);
}

/* How many values there are; a message or text that is not there is NULL. */
static size_t count_values(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
	const char *quantifier = (const char *)message + field->quantifier_offset;

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		return *(const size_t *)(const void *)quantifier;
	if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
		return *(const uint32_t *)(const void *)quantifier == field->id;
	return 1;
}

void wire_map_text(ProtobufCMessage *message, char *(*map)(const char *text, void *context),
		   void *context)
{
	for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
		void *member = (char *)message + field->offset;
		void **values = field->label == PROTOBUF_C_LABEL_REPEATED ? *(void ***)member
									  : member;

		if (field->type != PROTOBUF_C_TYPE_STRING && field->type != PROTOBUF_C_TYPE_MESSAGE)
			continue;
		for (size_t k = 0; k < count_values(message, field); k++)
			if (field->type == PROTOBUF_C_TYPE_STRING)
				map_one((char **)&values[k], message->descriptor, field->name, map,
					context);
			else if (values[k])
				wire_map_text(values[k], map, context);
	}
}
