/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A file in the run directory with one message of the schema. The daemon and a process that
 * outlives it exchange their state by such files. A file is complete or absent.
 */
#ifndef CONF_STATE_FILE_H
#define CONF_STATE_FILE_H

#include <protobuf-c/protobuf-c.h>

#define NOTE_BEATS_ORDER "beats.order"	/* BeatsOrder, of the daemon to clusterd-beat */
#define NOTE_BEATS_STATE "beats.state"	/* BeatsState, of that one */
/* No message: while it is there, no guest of the cluster starts here (agents/selffence/main.c). */
#define NOTE_LEASE_OVER "lease-over"

/* Puts it in the place of the one before. 0 or -errno; then that one is still there. */
int state_file_write(const char *dir, const char *name, const ProtobufCMessage *message);

/* Free with wire_free(). NULL: there is none that could be read. */
void *state_file_read(const char *dir, const char *name, const ProtobufCMessageDescriptor *type);

#endif
