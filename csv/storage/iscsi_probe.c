/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/storage/iscsi_probe.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/wwid.h"
#include "csv/status.h"
#include "csv/storage/scsi.h"
#include "messages/volume.h"

enum { PAGE_SIZE_MAX = 1024, PROBE_MS = 10000 };
enum { BY_VENDOR = 1, BY_EUI = 2, BY_NAA = 3, BY_NAME = 8 }; /* SPC-4 7.8.6: designator types */

int iscsi_probe_initiator(const char *root, char ret[ISCSI_TARGET_SIZE], char *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/etc/iscsi/initiatorname.iscsi", root);
	FILE *file = fopen(path, "re");
	bool found = false;
	char line[400];

	while (file && !found && fgets(line, sizeof(line), file))
		found = sscanf(line, " InitiatorName=%223s", ret) == 1;
	if (file)
		fclose(file);
	if (!found)
		snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_NO_INITIATOR, path);
	return found ? 0 : -ENOENT;
}

/* As the kernel spells a WWID; "": this designator gives none. */
static void spell_designator(const uint8_t *designator, char ret[VOLUME_WWID_SIZE])
{
	const uint8_t *data = designator + 4;
	int type = designator[1] & 0x3F, size = designator[3];
	int n;

	*ret = '\0';
	if (type == BY_VENDOR || type == BY_NAME) {
		n = snprintf(ret, VOLUME_WWID_SIZE, "%s%.*s", type == BY_VENDOR ? "t10." : "",
			     size < 120 ? size : 120, (const char *)data);
		while (n > 0 && ret[n - 1] == ' ')
			ret[--n] = '\0';
	} else if ((type == BY_NAA || type == BY_EUI) && size <= 16) {
		n = snprintf(ret, VOLUME_WWID_SIZE, "%s.", type == BY_NAA ? "naa" : "eui");
		for (int i = 0; i < size; i++)
			n += snprintf(ret + n, 3, "%02x", data[i]);
	}
}

/* Linux names a unit by the designator with the highest rank; 0: this one is not of the unit. */
static int rank_designator(const uint8_t *designator)
{
	int type = designator[1] & 0x3F, size = designator[3];

	if (!size)
		return 0;
	if (type == BY_NAA)
		return (const int[16]){ [6] = 8, [5] = 5, [4] = 4, [3] = 1 }[designator[4] >> 4];
	if (type == BY_EUI)
		return size == 16 ? 7 : size == 12 ? 6 : size == 8 ? 3 : 0;
	return type == BY_NAME ? 9 : type == BY_VENDOR;
}

/* 1: the unit has that WWID. 0: it has not, and ret_other has its own, if it has any. */
static int has_wwid(struct scsi *scsi, const char *wwid, char ret_other[VOLUME_WWID_SIZE])
{
	uint8_t page[PAGE_SIZE_MAX] = { 0 };
	const struct scsi_command inquiry = {
		.cdb = { 0x12, 0x01, 0x83, PAGE_SIZE_MAX >> 8, PAGE_SIZE_MAX & 0xFF },
		.cdb_size = 6,
		.in = page,
		.in_size = sizeof(page),
		.timeout_ms = PROBE_MS,
	};
	char one[VOLUME_WWID_SIZE];
	int r = scsi_run(scsi, &inquiry, NULL), best = 0;
	size_t end = 4 + (size_t)(page[2] << 8 | page[3]);

	if (r < 0)
		return r;
	end = end < sizeof(page) ? end : sizeof(page);
	for (size_t at = 4; at + 4 <= end && at + 4 + page[at + 3] <= end; at += 4 + page[at + 3]) {
		spell_designator(page + at, one);
		if (wwid_same(one, wwid))
			return 1;
		if (*one && rank_designator(page + at) > best) {
			best = rank_designator(page + at);
			memcpy(ret_other, one, sizeof(one));
		}
	}
	/* The text is the array's. */
	for (char *c = ret_other; *c; c++)
		if (*c < ' ' || *c > '~')
			*c = '?';
	return 0;
}

int iscsi_probe_wwid(struct scsi *scsi, char ret[VOLUME_WWID_SIZE])
{
	*ret = '\0';
	return has_wwid(scsi, "", ret);
}

static int probe_portal(const struct volume_iscsi *iscsi, const char *initiator,
			const char *address, const char *wwid, char *why)
{
	_cleanup_(scsi_closep) struct scsi *scsi = NULL;
	bool chap = iscsi->user && *iscsi->user;
	const struct scsi_portal portal = {
		.address = address,
		.target = iscsi->target,
		.lun = iscsi->lun,
		.initiator = initiator,
		.user = chap ? iscsi->user : NULL,
		.password = chap ? iscsi->password : NULL,
		.timeout_ms = PROBE_MS,
	};
	char other[VOLUME_WWID_SIZE] = "?";
	int r = scsi_open_iscsi(&portal, &scsi);

	if (r == 0)
		r = has_wwid(scsi, wwid, other);
	if (r > 0)
		return 0;
	if (r == 0)
		snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_PORTAL_OTHER_LUN, address, other, wwid);
	else if (r == -ENXIO)
		snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_PORTAL_NO_LUN, address);
	else
		snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_FAILED, address,
			 r == -EACCES      ? MSG_ISCSI_NODE_REFUSED
			 : r == -ENOENT    ? MSG_ISCSI_TARGET_REFUSES
			 : r == -ETIMEDOUT ? MSG_ISCSI_PORTAL_SILENT
					   : MSG_ISCSI_PORTAL_UNREACHABLE);
	return r < 0 ? r : -EEXIST;
}

int iscsi_probe_portals(const char *root, const struct volume_iscsi *now, const char *const *next,
			size_t next_n, const char *wwid, char *why)
{
	char initiator[ISCSI_TARGET_SIZE];
	bool works = false;
	int r = iscsi_probe_initiator(root, initiator, why);

	if (r == 0 && now->no_password && *now->no_password) {
		snprintf(why, VOLUME_WHY_SIZE, "%s", now->no_password);
		return -EACCES;
	}
	for (size_t i = 0; r == 0 && i < next_n; i++) {
		if (iscsi_target_has_portal(now->portals, now->portals_n, next[i]))
			continue;
		r = probe_portal(now, initiator, next[i], wwid, why);
		works = true;
	}
	if (r < 0)
		return r;
	/* A portal that stays may be down at present, but not all of them. */
	for (size_t i = 0; !works && i < next_n; i++)
		works = probe_portal(now, initiator, next[i], wwid, why) == 0;
	if (works)
		*why = '\0';
	return works ? 0 : -EHOSTUNREACH;
}
