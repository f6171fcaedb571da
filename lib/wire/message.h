/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef WIRE_MESSAGE_H
#define WIRE_MESSAGE_H

/*
 * Functions for messages of any type of the schema: pack, unpack, copy, free.
 * All of them live in memory from malloc, so they may be freed with wire_free() as with
 * the generated functions; where memory cannot be had, the process ends (base/mem.h),
 * because a message that looks bad to one member only would part its state from the
 * others'. Only what is in a room (wire_read) goes with that.
 */

#include <stdbool.h>
#include <stddef.h>

#include <protobuf-c/protobuf-c.h>

#include "base/buf.h"
#include "base/cleanup.h"

/* An empty message of that type. */
void *wire_new(const ProtobufCMessageDescriptor *type);
/* NULL is fine. */
void wire_free(void *message);
static inline void wire_freep(void *message)
{
	wire_free(*(void **)message);
}

/* A copy of everything, fields this version does not know included. */
void *wire_dup(const ProtobufCMessage *message);

/* Unpacks without a check: for data packed from a message here, or checked before. */
void *wire_open(const ProtobufCMessageDescriptor *type, const void *data, size_t size);

/* Appends the packed message. No limit is checked. */
void wire_pack(const ProtobufCMessage *message, struct buf *out);

/* The message in these bytes, whatever its limits; NULL: not one of that type. */
void *wire_parse(const ProtobufCMessageDescriptor *type, const void *data, size_t size);

/*
 * The same for a caller that only reads it and is soon done: it lives in the room, which is a local
 * of the caller, and only what is large takes memory from malloc. { 0 } is an empty one; nothing in
 * it is freed before all of it is.
 *
 *	_cleanup_(wire_room_free) struct wire_room room = { 0 };
 */
struct wire_room {
	void *more;			/* what did not fit */
	size_t used;
	_Alignas(max_align_t) unsigned char bytes[1024];
};
const void *wire_read(struct wire_room *room, const ProtobufCMessageDescriptor *type,
		      const void *data, size_t size);
void wire_room_free(struct wire_room *room);

/*
 * -EBADMSG: not a message of that type, or text that is not clean; -EMSGSIZE: beyond a
 * limit of wire/limits.h.
 */
int wire_unpack(const ProtobufCMessageDescriptor *type, const void *data, size_t size,
		ProtobufCMessage **ret);

/* Same type and same packed bytes. */
bool wire_equal(const ProtobufCMessage *a, const ProtobufCMessage *b);

/*
 * Gives each text field of the message, and of those in it, to map(), which returns another text
 * from malloc for it, or NULL to leave it as it is. Text that is longer than the field may be is
 * cut.
 */
void wire_map_text(ProtobufCMessage *message, char *(*map)(const char *text, void *context),
		   void *context);

/* Sets a text field; what it held is freed. NULL is "". Not for the elements of a list. */
void wire_set(char **field, const char *text);

#endif
