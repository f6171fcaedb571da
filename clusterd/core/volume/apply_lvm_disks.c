/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disks in a volume's record, from the wish until they are gone (lvm_disks.h). */
#include <inttypes.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "clusterd/core/volume/resize.h"
#include "csv/volume.h"
#include "messages/volume.h"
#include "wire/message.h"

enum { EXTENT_MIB = 4, DISK_MIB_MAX = 1 << 30 };

static bool need_disks(struct apply *apply, const Wire__Volume *volume)
{
	if (lvm_disks_are_all(volume))
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_HAS_FILES, volume->name);
	return false;
}

/*
 * Disks that go have their room until they are gone. The volume owner may have yet to report the
 * size.
 */
static bool volume_has_room(struct apply *apply, const Wire__Volume *volume, uint64_t mib)
{
	char wanted[TEXT_QUANTITY_SIZE], there[TEXT_QUANTITY_SIZE];
	uint64_t used = 0, left;

	for (size_t i = 0; i < volume->n_disks; i++)
		used += (volume->disks[i]->size_mib + EXTENT_MIB - 1) / EXTENT_MIB * EXTENT_MIB;
	left = volume->size_mib > used ? volume->size_mib - used : 0;
	if (!volume->size_mib || mib <= left)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__NO_CAPACITY, MSG_VOLUME_NO_ROOM, volume->name,
		     text_format_mib(there, left), text_format_mib(wanted, mib));
	return false;
}

static Wire__VolumeDisk *find_lvm_disk(Wire__Volume *volume, const char *name)
{
	for (size_t i = 0; i < volume->n_disks; i++)
		if (strcmp(volume->disks[i]->name, name) == 0)
			return volume->disks[i];
	return NULL;
}

static void refuse_other(struct apply *apply, const Wire__Volume *volume,
			 const Wire__VolumeDisk *other)
{
	if (other->state == WIRE__VOLUME_DISK__STATE__GOING)
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_VOLUME_DISK_STILL_GOING,
			     volume->target, other->name);
	else
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_VOLUME_DISK_EXISTS,
			     volume->target, other->name);
}

static bool may_add(struct apply *apply, Wire__Volume *volume, const char *name, uint64_t mib)
{
	const Wire__VolumeDisk *other = find_lvm_disk(volume, name);
	char why[600];

	if (volume_check_disk(name, why, sizeof(why)) < 0)
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, "%s", why);
	else if (volume->unlisted)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_NOT_LISTED_YET,
			     volume->name);
	else if (other)
		refuse_other(apply, volume, other);
	else if (volume->n_disks >= VOLUME_DISKS_MAX)
		apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_VOLUME_DISKS_LIMIT,
			     volume->name, VOLUME_DISKS_MAX);
	else
		return volume_has_room(apply, volume, mib);
	return false;
}

Wire__VolumeDisk *apply_disks_want(struct apply *apply, Wire__Volume *volume, const char *name,
				   uint64_t mib)
{
	Wire__VolumeDisk *disk;

	if (!may_add(apply, volume, name, mib) || !apply_resize_is_possible(apply, volume))
		return NULL;
	disk = wire_new(&wire__volume_disk__descriptor);
	/* Until there was last_disk, each had the number of a wish. */
	if (volume->last_disk < volume->grow)
		volume->last_disk = volume->grow;
	disk->id = ++volume->last_disk;
	disk->size_mib = mib;
	record_text(&disk->name, name);
	volume->disks = mem_resize(volume->disks, volume->n_disks + 1, sizeof(*volume->disks));
	volume->disks[volume->n_disks++] = disk;
	return disk;
}

/* "web1/vda.raw:20480": of so many MiB. */
bool apply_disks_add(struct apply *apply, Wire__Volume *volume, const char *value)
{
	const char *colon = strrchr(value, ':');
	_cleanup_(freep) char *name = mem_strndup(value, colon ? (size_t)(colon - value)
							       : strlen(value));
	uint64_t mib = 0;

	if (!need_disks(apply, volume))
		return false;
	if (!colon || text_parse_uint(colon + 1, 1, DISK_MIB_MAX, &mib) < 0) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VOLUME_DISK_SYNTAX, value);
		return false;
	}
	return apply_disks_want(apply, volume, name, mib);
}

static bool disk_id_is_free(struct apply *apply, const Wire__Volume *volume, uint64_t id)
{
	for (size_t i = 0; i < volume->n_disks; i++)
		if (volume->disks[i]->id == id) {
			apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS,
				     MSG_VOLUME_DISK_NUMBER_TAKEN, id, volume->name,
				     volume->disks[i]->name);
			return false;
		}
	return true;
}

/*
 * "web1/vda.raw:20480:12": disk12 is on the LUN, and whole, but a log that was lost knew of it. So
 * no node makes it, and a guest may have it open.
 */
bool apply_disks_adopt(struct apply *apply, Wire__Volume *volume, const char *value)
{
	const char *colon = strrchr(value, ':');
	_cleanup_(freep) char *wanted = mem_strndup(value, colon ? (size_t)(colon - value) : 0);
	Wire__VolumeDisk *disk;
	uint64_t id = 0;

	if (!need_disks(apply, volume))
		return false;
	if (!strchr(wanted, ':') || text_parse_uint(colon + 1, 1, INT32_MAX, &id) < 0) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VOLUME_DISK_ADOPT_SYNTAX,
			     value);
		return false;
	}
	if (!disk_id_is_free(apply, volume, id) || !apply_disks_add(apply, volume, wanted))
		return false;
	disk = volume->disks[volume->n_disks - 1];
	disk->id = id;
	disk->state = WIRE__VOLUME_DISK__STATE__MADE;
	/* The next new one is another one. */
	if (volume->last_disk < id)
		volume->last_disk = id;
	apply_resize_ask(volume);
	return true;
}

bool apply_disks_drop(struct apply *apply, Wire__Volume *volume, const char *value)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", volume->target, value);
	Wire__VolumeDisk *disk = find_lvm_disk(volume, value);
	const Wire__Vm *user = lvm_disks_user(apply->state, path);

	if (!need_disks(apply, volume))
		return false;
	if (!disk) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VOLUME_DISK_NO_SUCH, value,
			     volume->name, volume->name);
		return false;
	}
	if (user) {
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_VOLUME_DISK_OF_VM, path,
			     user->name);
		return false;
	}
	if (disk->state == WIRE__VOLUME_DISK__STATE__GOING)
		return true;
	if (!apply_resize_wish(apply, volume))
		return false;
	disk->state = WIRE__VOLUME_DISK__STATE__GOING;
	for (size_t i = 0; i < volume->n_disks; i++)
		if (volume->disks[i]->extends == disk->id)
			volume->disks[i]->state = WIRE__VOLUME_DISK__STATE__GOING;
	return true;
}

static void announce_lvm_disk(struct apply *apply, const Wire__Volume *volume,
			      const Wire__VolumeDisk *disk)
{
	char size[TEXT_QUANTITY_SIZE];

	text_format_mib(size, disk->size_mib);
	if (disk->state == WIRE__VOLUME_DISK__STATE__GOING)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage",
			    MSG_VOLUME_DISK_REMOVED, volume->name, disk->name, size);
	else
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_DISK_READY,
			    volume->name, disk->name, size);
}

/* While a wish is open they wait: else the nodes would be asked anew with each of many. */
void apply_disks_note(struct apply *apply, Wire__Volume *volume, const Wire__VolumeReport *report)
{
	bool any = false;

	if (resize_is_wanted(volume))
		return;
	for (size_t i = 0; i < volume->n_disks; i++) {
		Wire__VolumeDisk *disk = volume->disks[i];

		for (size_t k = 0; k < report->n_made; k++)
			if (disk->state == WIRE__VOLUME_DISK__STATE__WANTED &&
			    disk->id == report->made[k]) {
				disk->state = WIRE__VOLUME_DISK__STATE__MADE;
				any = true;
			}
	}
	if (!any)
		return;
	apply_disks_join(apply, volume);
	apply_resize_ask(volume);
}

/*
 * A node that keeps a disk may have been cut off by this very command: the owner removed none by
 * then.
 */
bool apply_disks_settle(struct apply *apply, Wire__Volume *volume)
{
	const Wire__Volume *was = state_get(apply->state, WIRE__TABLE__TABLE_VOLUME, volume->id);
	bool any = false, kept = lvm_disks_are_kept(was) || lvm_disks_are_kept(volume);
	size_t n = 0;

	for (size_t i = 0; i < volume->n_disks; i++) {
		Wire__VolumeDisk *disk = volume->disks[i];

		/* A disk that is only being made has no part in this. */
		any |= disk->state == WIRE__VOLUME_DISK__STATE__GOING ||
		       disk->state == WIRE__VOLUME_DISK__STATE__MADE;
		if (disk->state == WIRE__VOLUME_DISK__STATE__GOING && !kept) {
			announce_lvm_disk(apply, volume, disk);
			wire_free(disk);
			continue;
		}
		if (disk->state == WIRE__VOLUME_DISK__STATE__MADE) {
			disk->state = WIRE__VOLUME_DISK__STATE__THERE;
			announce_lvm_disk(apply, volume, disk);
		}
		volume->disks[n++] = disk;
	}
	volume->n_disks = n;
	return any;
}
