/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/existing/gfs2_identity.h"

#include <endian.h>
#include <errno.h>
#include <linux/gfs2_ondisk.h>
#include <string.h>
#include <sys/random.h>

#include "base/mem.h"
#include "csv/driver/lun_private.h"

enum { SUPER_AT = AREA_SIZE + GFS2_SB_ADDR * GFS2_BASIC_BLOCK };
_Static_assert(sizeof(struct gfs2_sb) <= GFS2_BASIC_BLOCK, "the super block is one sector");

static int read_super(struct lun *lun, struct gfs2_sb *ret_block)
{
	int r = lun_read(lun, SUPER_AT, (uint8_t *)ret_block, AREA_BLOCK);

	return r < 0 ? r : be32toh(ret_block->sb_header.mh_magic) == GFS2_MAGIC;
}

int gfs2_identity_is_there(struct lun *lun)
{
	_cleanup_(freep) struct gfs2_sb *super = mem_array(1, AREA_BLOCK);

	return read_super(lun, super);
}

int gfs2_identity_renew(struct lun *lun, const char *table)
{
	_cleanup_(freep) struct gfs2_sb *super = mem_array(1, AREA_BLOCK);
	int r = read_super(lun, super);

	if (r <= 0)
		return r < 0 ? r : -EMEDIUMTYPE;
	if (strlen(table) >= GFS2_LOCKNAME_LEN)
		return -ENAMETOOLONG;
	if (getrandom(super->sb_uuid, sizeof(super->sb_uuid), 0) < 0)
		return -errno;
	/* RFC 4122, 4.4: a random UUID. */
	super->sb_uuid[6] = (super->sb_uuid[6] & 0x0F) | 0x40;
	super->sb_uuid[8] = (super->sb_uuid[8] & 0x3F) | 0x80;
	memset(super->sb_locktable, 0, GFS2_LOCKNAME_LEN);
	memcpy(super->sb_locktable, table, strlen(table));
	return lun_write(lun, SUPER_AT, (const uint8_t *)super, AREA_BLOCK);
}
