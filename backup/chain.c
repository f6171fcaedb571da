/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/chain.h"

#include <errno.h>
#include <string.h>

#include "backup/bypass.h"
#include "backup/encrypted.h"
#include "backup/file.h"
#include "backup/keys.h"
#include "backup/qcow2.h"
#include "base/mem.h"
#include "file/file.h"

void backup_chain_free(struct backup_chain *chain)
{
	for (size_t i = 0; i < chain->n; i++) {
		backup_point_free(chain->points[i]);
		free(chain->images[i]);
	}
	free(chain->points);
	free(chain->images);
	*chain = (struct backup_chain){ 0 };
}

static bool chain_has(const struct backup_chain *chain, const char *name)
{
	for (size_t i = 0; i < chain->n; i++)
		if (strcmp(chain->points[i]->name, name) == 0)
			return true;
	return false;
}

/*
 * The flaw of the image that is to go below the chain; NULL: none. *error is for failures that say
 * nothing about it.
 */
static const char *image_flaw(const struct backup_chain *chain, const struct backup_point *point,
			      const char *target, bool any_length, int *error)
{
	const struct backup_disk *disk = backup_point_disk(point, target);
	_cleanup_(freep) char *path = backup_point_image_path(point, target), *backing = NULL;
	struct backup_qcow2 header;
	int r = disk ? backup_qcow2_read(path, &header) : -ENOENT;

	/* Only the heir covers all clusters that may have changed. */
	if (disk && disk->heir && !chain_has(chain, disk->heir))
		return "is being removed";
	if (r == -ENOENT)
		return "is missing";
	if (r == -EBADMSG)
		return "is damaged (it is not a qcow2 file)";
	if (r < 0) {
		*error = r;
		return "cannot be read";
	}
	backing = backup_qcow2_backing(disk->parent, target);
	if (!header.is_plain || strcmp(header.backing, backing) != 0 ||
	    (*backing && strcmp(header.backing_format, "qcow2") != 0))
		return "is damaged (its header refers to unexpected files or features)";
	if (disk->heir ? header.size < backup_point_image_size(point, disk)
		       : header.size != backup_point_image_size(point, disk) ||
				 (!any_length &&
				  header.length != backup_point_image(point, target)->sum.length))
		return "is damaged (its size has changed)";
	return NULL;
}

static int open_parent(const struct backup_point *child, const char *name,
		       struct backup_point **ret, struct buf *why)
{
	_cleanup_(freep) char *vm_path = file_path_above(child->path);
	_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, name);
	_cleanup_(backup_point_freep) struct backup_point *parent = NULL;
	int r;

	if (!backup_is_directory(path))
		return backup_fail(why, -EBADMSG, "backup %s is missing", name);
	r = backup_point_open(path, &parent, why);
	if (r < 0)
		return r == -ENOENT ? -EBADMSG : r;
	if (parent->sequence >= child->sequence || strcmp(parent->uuid, child->uuid) != 0 ||
	    !backup_encryption_equal(&parent->encryption, &child->encryption))
		return backup_fail(why, -EBADMSG, "%s is not an earlier backup of this VM", name);
	*ret = steal_ptr(parent);
	return 0;
}

/* Replaces the point by the parent that its record names for the disk. */
static bool skip_point(struct backup_point **point, const char *target)
{
	const struct backup_disk *disk = backup_point_disk(*point, target);
	_cleanup_(buf_free) struct buf why = { 0 };
	struct backup_point *parent = NULL;

	if (!disk || !*disk->parent || open_parent(*point, disk->parent, &parent, &why) < 0)
		return false;
	backup_point_free(*point);
	*point = parent;
	return true;
}

/* After a failure, the chain has the images above the one with the flaw. */
static int walk_chain(const struct backup_point *point, const char *target, bool any_length,
		      struct backup_chain *chain, struct buf *why)
{
	struct backup_point *at = NULL;
	int r = backup_point_read(point->path, &at, why);

	*chain = (struct backup_chain){ mem_new_array(struct backup_point *, BACKUP_CHAIN_MAX),
					mem_new_array(char *, BACKUP_CHAIN_MAX), 0 };
	while (r == 0) {
		int error = -EBADMSG;
		const char *flaw = image_flaw(chain, at, target, any_length, &error), *parent;

		if (flaw && any_length && chain->n && skip_point(&at, target))
			continue;
		if (flaw) {
			r = backup_fail(why, error, "%s" BACKUP_IMAGE_ENDING " of %s %s", target,
					at->name, flaw);
			if (error != -EBADMSG)
				buf_printf(why, " (%s)", strerror(-error));
			backup_point_free(at);
			break;
		}
		chain->images[chain->n] = backup_point_image_path(at, target);
		chain->points[chain->n++] = at;
		parent = backup_point_disk(at, target)->parent;
		if (!*parent)
			return 0;
		if (chain->n == BACKUP_CHAIN_MAX)
			return backup_fail(why, -EBADMSG, "disk %s of %s has more than %d images",
					   target, point->name, BACKUP_CHAIN_MAX);
		r = open_parent(at, parent, &at, why);
	}
	if (chain->n)
		buf_printf(why, ", and %s depends on it",
			   *point->name == '.' ? "the new backup" : point->name);
	return r;
}

int backup_chain_read(const struct backup_point *point, const char *target,
		      struct backup_chain *ret, struct buf *why)
{
	int r = walk_chain(point, target, false, ret, why);

	if (r < 0)
		backup_chain_free(ret);
	return r;
}

void backup_chain_read_rest(const struct backup_point *point, const char *target,
			    struct backup_chain *ret)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	walk_chain(point, target, true, ret, &why);
}

static char *stored_name(const struct backup_chain *chain)
{
	_cleanup_(freep) struct backup_layer *layers = mem_new_array(struct backup_layer, chain->n);

	for (size_t i = 0; i < chain->n; i++)
		layers[i] = (struct backup_layer){ chain->images[i], "qcow2" };
	return backup_image_name(layers, chain->n, true);
}

void backup_source_free(struct backup_source *source)
{
	free(steal_ptr(source->name));
	free(steal_ptr(source->object));
}

int backup_chain_source(const struct backup_chain *chain, struct backup_source *ret,
			struct buf *why)
{
	_cleanup_(freep) char *name = stored_name(chain);

	if (!name)
		return backup_fail(why, -EILSEQ, "the path of %s is not UTF-8", chain->images[0]);
	if (backup_point_is_encrypted(chain->points[0]))
		return backup_keys_object(&chain->points[0]->encryption, &ret->object, why)
			       ?: backup_encrypted_name(name, chain->images[0], &ret->name, why);
	ret->name = steal_ptr(name);
	return 0;
}

bool backup_chain_needs_source(const struct backup_chain *chain)
{
	for (size_t i = 0; i < chain->n; i++)
		if (backup_bypass_exists(chain->images[i]))
			return true;
	return backup_point_is_encrypted(chain->points[0]);
}

int backup_chain_open_stored(const struct backup_chain *chain, struct backup_image **ret,
			     struct buf *why)
{
	_cleanup_(freep) char *name = stored_name(chain);

	return backup_image_open(name, chain->images[0], NULL, ret, why);
}

int backup_chain_open(const struct backup_chain *chain, struct backup_image **ret, struct buf *why)
{
	_cleanup_(backup_source_free) struct backup_source source = { 0 };

	return backup_chain_source(chain, &source, why)
		       ?: backup_image_open_with(source.name, chain->images[0], source.object, ret,
						 why);
}

int backup_chain_check(const struct backup_point *point, struct buf *why)
{
	int r = point->flaw ? backup_fail(why, -EBADMSG, "%s", point->flaw) : 0;

	for (size_t i = 0; r == 0 && i < point->n_disks; i++) {
		_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };

		r = backup_chain_read(point, point->disks[i].target, &chain, why);
	}
	return r;
}

bool backup_disk_seems_good(const struct backup_point *point, const char *target)
{
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };

	if (backup_chain_read(point, target, &chain, &why) < 0)
		return false;
	for (size_t i = 0; i < chain.n; i++)
		if (backup_point_image(chain.points[i], target)->is_damaged)
			return false;
	return true;
}

bool backup_point_seems_good(const struct backup_point *point)
{
	for (size_t i = 0; i < point->n_files; i++)
		if (point->files[i].is_damaged)
			return false;
	for (size_t i = 0; i < point->n_disks; i++)
		if (!backup_disk_seems_good(point, point->disks[i].target))
			return false;
	return !point->flaw;
}
