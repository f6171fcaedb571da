/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/storage/scsi.h"

#include <errno.h>
#include <string.h>

#include "base/mem.h"
#include "process/clock.h"

enum {
	TIMEOUT_MS = 5000,
	ATTENTIONS_MAX = 16, /* a unit may report several, one for each command */
	PAUSE_MS = 20,
};

struct scsi {
	const struct scsi_transport *transport;
	void *context;
};

struct scsi *scsi_new(const struct scsi_transport *transport, void *context)
{
	struct scsi *scsi = mem_new(struct scsi);

	scsi->transport = transport;
	scsi->context = context;
	return scsi;
}

void scsi_close(struct scsi *scsi)
{
	if (!scsi)
		return;
	scsi->transport->close(scsi->context);
	free(scsi);
}

/* ---------------------------------------------------------------- what an answer means */

void scsi_decode_sense(const uint8_t *data, size_t size, struct scsi_sense *ret)
{
	*ret = (struct scsi_sense){ 0 };
	if (size < 1)
		return;
	switch (data[0] & 0x7F) {
	case 0x70:
	case 0x71:
		if (size < 3)
			return;
		ret->key = data[2] & 0xF;
		/* Byte 7 has the size of the rest; some units leave out the code. */
		if (size >= 14 && data[7] >= 6) {
			ret->code = data[12];
			ret->qualifier = data[13];
		}
		return;
	case 0x72:
	case 0x73:
		if (size < 4)
			return;
		ret->key = data[1] & 0xF;
		ret->code = data[2];
		ret->qualifier = data[3];
		return;
	}
}

enum { ANY = 0x100 };

/* The first match counts. */
static const struct {
	uint8_t key;
	uint16_t code, qualifier;
	int error;
} senses[] = {
	{ 0x1, ANY, ANY, 0 },		/* done, after some trouble */
	{ 0x2, 0x04, 0x01, -EBUSY },	/* becoming ready */
	{ 0x2, 0x04, 0x0A, -EBUSY },	/* its controllers change roles */
	{ 0x5, 0x25, ANY, -ENXIO },	/* no such unit */
	{ 0x5, 0x55, ANY, -ENOBUFS },	/* no resources, for one more registration */
	{ 0x5, ANY, ANY, -EOPNOTSUPP },
	{ 0x6, ANY, ANY, -EAGAIN },	/* UNIT ATTENTION */
	{ 0x7, 0x27, 0x07, -ENOSPC },	/* thin, and there is no more */
	{ 0x7, ANY, ANY, -EROFS },
	{ 0xB, ANY, ANY, -EAGAIN },	/* ABORTED COMMAND */
	{ 0xD, ANY, ANY, -ENOSPC },
};

static int judge_sense(const struct scsi_sense *sense)
{
	for (size_t i = 0; i < ARRAY_SIZE(senses); i++)
		if (senses[i].key == sense->key &&
		    (senses[i].code == ANY || senses[i].code == sense->code) &&
		    (senses[i].qualifier == ANY || senses[i].qualifier == sense->qualifier))
			return senses[i].error;
	return -EIO;
}

int scsi_judge(uint8_t status, const struct scsi_sense *sense)
{
	switch (status) {
	case 0x00: /* GOOD */
		return 0;
	case 0x02: /* CHECK CONDITION */
		return judge_sense(sense);
	case 0x08: /* BUSY */
	case 0x28: /* TASK SET FULL */
		return -EBUSY;
	case 0x18: /* RESERVATION CONFLICT */
		return -EBADE;
	case 0x40: /* TASK ABORTED */
		return -EAGAIN;
	}
	return -EIO;
}

/* ---------------------------------------------------------------- running */

int scsi_run(struct scsi *scsi, const struct scsi_command *command, struct scsi_sense *ret_sense)
{
	struct scsi_command now = *command;
	struct scsi_sense sense = { 0 };
	uint32_t timeout_ms = command->timeout_ms ? command->timeout_ms : TIMEOUT_MS;
	uint64_t begun_ms = clock_ms(), past_ms = 0;
	unsigned int attentions = 0;
	int r;

	do {
		now.timeout_ms = timeout_ms - (uint32_t)past_ms;
		sense = (struct scsi_sense){ 0 };
		r = scsi->transport->run(scsi->context, &now, &sense);
		if (r == -EBUSY)
			clock_sleep(PAUSE_MS);
		else if (r != -EAGAIN || ++attentions > ATTENTIONS_MAX)
			break;
		past_ms = clock_ms() - begun_ms;
	} while (past_ms < timeout_ms);
	if (ret_sense)
		*ret_sense = sense;
	return r == -EAGAIN ? -EBUSY : r;
}

int scsi_reset(struct scsi *scsi)
{
	return scsi->transport->reset(scsi->context);
}
