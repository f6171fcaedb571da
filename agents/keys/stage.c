/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/keys/stage.h"

#include <errno.h>
#include <string.h>

#include "api/json_field.h"
#include "backup/cluster/seal.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "join/driver/files.h"
#include "join/pki.h"

static int fail_reading(const char *path, int error, struct buf *why)
{
	return backup_fail(why, error, "%s cannot be read: %s", path, strerror(-error));
}

int stage_write_file(const char *path, const struct buf *content, mode_t mode, struct buf *why)
{
	int r = files_write(path, content->data, content->len, mode, (uid_t)-1);

	return r < 0 ? backup_fail(why, r, "%s cannot be written: %s", path, strerror(-r)) : 0;
}

int stage_read(json_t **ret, struct buf *why)
{
	enum { STAGE_MAX = 1 << 20 };
	int r = backup_file_read_json(PKI_REKEY_FILE, STAGE_MAX, ret);

	return r < 0 && r != -ENOENT && r != -EBADMSG ? fail_reading(PKI_REKEY_FILE, r, why) : 0;
}

int stage_set(json_t *stage, const char *name, json_t *value, struct buf *why)
{
	json_auto_t *next = json_copy(stage);
	_cleanup_(freep) char *text = NULL;
	int r;

	json_object_set_new(next, name, value);
	if (json_equal(next, stage))
		return 0;
	text = json_dumps(next, JSON_COMPACT);
	r = stage_write_file(PKI_REKEY_FILE, &(struct buf){ (uint8_t *)text, strlen(text) }, 0400,
			     why);
	if (r == 0)
		json_object_update(stage, next);
	return r;
}

void stage_put(json_t *files, const char *name, const struct buf *content)
{
	_cleanup_(freep) char *text = seal_to_hex(content->data, content->len);

	json_object_set_new(files, name, json_string(text));
}

int stage_take_file(json_t *files, const char *name, const char *path, struct buf *why)
{
	_cleanup_(seal_wipe_buf) struct buf content = { 0 };
	int r = files_read(path, &content);

	stage_put(files, name, &content);
	return r < 0 && r != -ENOENT ? fail_reading(path, r, why) : 0;
}

void stage_get(const json_t *stage, const char *age, const char *name, struct buf *out)
{
	seal_from_hex(field_text(json_object_get(stage, age), name), out);
}
