/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/encrypted.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "backup/keys.h"
#include "backup/map.h"
#include "base/mem.h"
#include "image/qemu_img.h"

/* The key has come from a slow derivation already, so that of LUKS is short. */
#define LUKS_OPTIONS                                                                               \
	"compat=1.1,encrypt.format=luks,encrypt.cipher-alg=aes-256,encrypt.cipher-mode=xts,"       \
	"encrypt.iter-time=10,encrypt.key-secret=" BACKUP_KEY_OBJECT

enum { METHOD_LUKS = 2, CREATE_TRIES = 5 };

/* The inner image has tables, and leaks clusters if a receiver dies. Unused room costs nothing. */
uint64_t backup_encrypted_outer_size(uint64_t disk_size)
{
	return backup_clusters_in(disk_size + disk_size / 8 + (UINT64_C(1) << 30)) * BACKUP_CLUSTER;
}

static char *inner_name(const char *outer_json)
{
	return mem_printf("json:{\"driver\":\"qcow2\",\"backing\":null,\"encrypt\":{\"format\":"
			  "\"luks\",\"key-secret\":\"" BACKUP_KEY_OBJECT "\"},\"file\":%s}",
			  outer_json);
}

/* A forged header could name a file of this node, or have the next backup written in the clear. */
static int check_inner_header(const char *outer_name, const char *label, struct buf *why)
{
	_cleanup_(backup_image_freep) struct backup_image *outer = NULL;
	_cleanup_(backup_map_freep) struct backup_map *map = NULL;
	int r = backup_image_open(outer_name, label, NULL, &outer, why);

	if (r < 0)
		return r;
	if (backup_map_open_within(outer, &map) < 0 || map->has_backing ||
	    map->encryption != METHOD_LUKS)
		return backup_fail(why, -EBADMSG, "the encrypted image in %s has a damaged header",
				   label);
	return 0;
}

int backup_encrypted_name(const char *outer_name, const char *label, char **ret, struct buf *why)
{
	int r = check_inner_header(outer_name, label, why);

	if (r == 0)
		*ret = inner_name(outer_name + strlen("json:"));
	return r;
}

/* ---------------------------------------------------------------- writing */

static int name_for_writing(const char *path, char **ret, struct buf *why)
{
	_cleanup_(freep) char *for_reading =
		backup_image_name(&(struct backup_layer){ path, "qcow2" }, 1, false);
	_cleanup_(json_decrefp) json_t *node = json_pack("{ss s{ss ss}}", "driver", "qcow2", "file",
							 "driver", "file", "filename", path);
	_cleanup_(freep) char *text = json_dumps(node, JSON_COMPACT);
	int r = check_inner_header(for_reading, path, why);

	if (r == 0)
		*ret = inner_name(text);
	return r;
}

static int put_empty_inner(const char *path, uint64_t size, const char *object, struct buf *why)
{
	_cleanup_(freep) char *empty = backup_path_scratch(path);
	_cleanup_(argv_free) struct argv create = { 0 }, copy = { 0 };
	size_t before = why->len;
	int r = -EIO;

	qemu_img_create(&create, QEMU_IMG_SEARCHED,
			&(struct qemu_img_new){ empty, "qcow2", size, .options = LUKS_OPTIONS,
						.cluster_bytes = BACKUP_CLUSTER,
						.object = object });
	/* QEMU times the derivation, and gives up if a fast processor shows no time for it. */
	for (int i = 0; r == -EIO && i < CREATE_TRIES; i++) {
		buf_truncate(why, before);
		r = backup_image_run(&create, path, "created", why);
	}
	argv_add_all(&copy, "qemu-img", "convert", "-n", "-f", "raw", "-O", "qcow2", "--", empty,
		     path, NULL);
	r = r ?: backup_image_run(&copy, path, "created", why);
	unlink(empty);
	return r;
}

int backup_encrypted_create(const char *path, const char *backing, uint64_t size,
			    const struct backup_encryption *encryption, struct backup_image **ret,
			    struct buf *why)
{
	_cleanup_(backup_image_freep) struct backup_image *image = NULL;
	_cleanup_(freep) char *object = NULL, *name = NULL;
	int r = backup_keys_object(encryption, &object, why);

	r = r ?: backup_image_make(path, backing, backup_encrypted_outer_size(size), why);
	if (r == 0 && !*backing)
		r = put_empty_inner(path, size, object, why);
	r = r ?: name_for_writing(path, &name, why);
	r = r ?: backup_image_edit(name, path, object, &image, why);
	if (r != 0)
		return r;
	if (image->size == size) {
		*ret = steal_ptr(image);
		return 0;
	}
	r = backup_image_finish(image, why) ?: backup_image_grow(name, path, object, size, why);
	return r ?: backup_image_edit(name, path, object, ret, why);
}

int backup_encrypted_reopen(const char *path, const struct backup_encryption *encryption,
			    struct backup_image **ret, struct buf *why)
{
	_cleanup_(freep) char *object = NULL, *name = NULL;
	int r = backup_keys_object(encryption, &object, why) ?: name_for_writing(path, &name, why);

	return r ?: backup_image_edit(name, path, object, ret, why);
}
