/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * SCSI commands to one logical unit over one path: through the kernel (SG_IO), or an iSCSI session
 * of our own (libiscsi). Calls block until their timeout at most, so make them in a process that
 * can be abandoned. Codes and their meanings are those of SPC-4 and SAM-5.
 */
#ifndef CSV_STORAGE_SCSI_H
#define CSV_STORAGE_SCSI_H

#include <stddef.h>
#include <stdint.h>

#include "base/argv.h"
#include "base/cleanup.h"

struct scsi;

struct scsi_command {
	uint8_t cdb[16];
	uint8_t cdb_size;
	void *in;		/* data from the unit: in_size bytes at most */
	size_t in_size;
	const void *out;	/* or data to the unit; never both */
	size_t out_size;
	uint32_t timeout_ms;	/* 0: 5000 */
};

/* Sense data of a command that was refused; all 0 if there was none. */
struct scsi_sense {
	uint8_t key, code, qualifier;
};

/*
 * A transport: run() sends the command once, and returns scsi_judge() of the answer; reset() is
 * scsi_reset(); close() frees the context.
 */
struct scsi_transport {
	int (*run)(void *context, const struct scsi_command *command, struct scsi_sense *ret_sense);
	int (*reset)(void *context);
	void (*close)(void *context);
};

/* Opens a block device, or one of its paths: /dev/sdb. -ENOTBLK: another kind of file. */
int scsi_open_device(const char *path, struct scsi **ret);
/* The same for commands that change nothing. */
int scsi_open_device_to_read(const char *path, struct scsi **ret);

/*
 * Opens a session of its own for that initiator, without the registrations of the kernel's
 * sessions. -EACCES: CHAP was refused; -ENOENT: no such target; -ENXIO: no such unit; -ETIMEDOUT.
 * After -ETIMEDOUT, -ENOTCONN or -EIO the session may be over: open a new one.
 */
struct scsi_portal {
	const char *address;	/* 10.77.0.254:3260 */
	const char *target;
	uint32_t lun;
	const char *initiator;
	const char *user, *password;	/* CHAP; NULL: none */
	uint32_t isid;		/* the same value gives the same nexus as before; 0: a new one */
	uint32_t timeout_ms;	/* to connect, and to log in; 0: 5000 */
	bool any_unit;		/* the unit need not exist, or be ready */
};
int scsi_open_iscsi(const struct scsi_portal *portal, struct scsi **ret);

/* Each item has the name of a target, and then its portals as ADDRESS:PORT. */
struct scsi_targets {
	struct argv *items;
	size_t n;
};
/* Asks a portal for its targets, by a session of its own. The portal's target must be NULL. */
int scsi_discover_iscsi(const struct scsi_portal *portal, struct scsi_targets *ret);
void scsi_targets_free(struct scsi_targets *targets);

/* Commands carried out by a test. Takes context. */
struct scsi *scsi_new(const struct scsi_transport *transport, void *context);
void scsi_close(struct scsi *scsi);
DEFINE_CLEANUP(struct scsi *, scsi_close);

/*
 * Sends a command. Repeats it within the timeout after a UNIT ATTENTION, which only reports a
 * change, a reset, or a temporary refusal. ret_sense may be NULL.
 *
 *	0		done
 *	-EBADE		RESERVATION CONFLICT: another node's right forbids it
 *	-EOPNOTSUPP	the unit does not know the command in that form
 *	-ENOSPC		the array is full
 *	-ENOBUFS	the unit has no room for that, a registration for example
 *	-EROFS		the unit is write protected
 *	-EBUSY		the unit refused it until the timeout
 *	-ETIMEDOUT	no answer: it may have been carried out or not
 *	-EIO, …		the path or the unit failed; it may have been carried out, too
 */
int scsi_run(struct scsi *scsi, const struct scsi_command *command, struct scsi_sense *ret_sense);

/*
 * LOGICAL UNIT RESET: ends the pending commands of all nodes. Some nodes learn that and repeat
 * them; others wait for their timeout. So this is only for cutting off a node.
 */
int scsi_reset(struct scsi *scsi);

/*
 * For transports. Decodes sense data of fixed or descriptor format (SPC-4 4.5); all 0 for others.
 */
void scsi_decode_sense(const uint8_t *data, size_t size, struct scsi_sense *ret);
/* Translates a status (SAM-5 5.3) as scsi_run() does; -EAGAIN or -EBUSY: to be repeated. */
int scsi_judge(uint8_t status, const struct scsi_sense *sense);

#endif
