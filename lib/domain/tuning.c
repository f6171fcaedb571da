/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/tuning.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "domain/hardware.h"
#include "domain/pinned_cpus.h"
#include "wire/message.h"

const Wire__Nic *tuning_card(const Wire__Essence *essence, const char *mac)
{
	for (size_t i = 0; essence && i < essence->n_nics; i++)
		if (strcasecmp(essence->nics[i]->mac, mac) == 0)
			return essence->nics[i];
	return NULL;
}

/* "": the essence has no such disk, or does not know its bus. */
static const char *tuning_bus(const Wire__Essence *essence, const char *target)
{
	for (size_t i = 0; i < essence->n_disks; i++)
		if (strcmp(essence->disks[i]->target, target) == 0)
			return essence->disks[i]->bus;
	return "";
}

static void tuning_say_number(uint32_t number, struct buf *out)
{
	if (number)
		buf_printf(out, "%" PRIu32, number);
	else
		buf_append_str(out, "none");
}

static void tuning_diff_number(const char *mac, const char *key, uint32_t old, uint32_t new,
			       struct buf *out)
{
	if (old == new)
		return;
	buf_printf(out, "%snic %s: %s ", out->len ? "; " : "", mac, key);
	tuning_say_number(old, out);
	buf_append_str(out, " -> ");
	tuning_say_number(new, out);
}

void tuning_diff(const Wire__Essence *old, const Wire__Essence *new, struct buf *out)
{
	_cleanup_(freep) char *before = pinned_cpus_text(old, old);
	_cleanup_(freep) char *after = pinned_cpus_text(new, new);

	for (size_t i = 0; i < new->n_disks; i++) {
		const Wire__Disk *is = new->disks[i];
		const char *was = tuning_bus(old, is->target);

		if (*was && *is->bus && strcmp(was, is->bus) != 0)
			buf_printf(out, "%sdisk %s: bus %s -> %s", out->len ? "; " : "", is->target,
				   was, is->bus);
	}
	for (size_t i = 0; i < new->n_nics; i++) {
		const Wire__Nic *is = new->nics[i], *was = tuning_card(old, is->mac);

		if (!was)
			continue;
		tuning_diff_number(is->mac, "queues", was->queues ?: 1, is->queues ?: 1, out);
		tuning_diff_number(is->mac, "mtu", was->mtu, is->mtu, out);
	}
	if (strcmp(before, after) != 0)
		buf_printf(out, "%spinned CPUs %s -> %s", out->len ? "; " : "",
			   *before ? before : "none", *after ? after : "none");
}

bool tuning_equal(const Wire__Essence *a, const Wire__Essence *b)
{
	_cleanup_(buf_free) struct buf difference = { 0 };

	tuning_diff(a, b, &difference);
	return difference.len == 0;
}

static void tuning_copy_buses(Wire__Essence *to, const Wire__Essence *from)
{
	for (size_t i = 0; i < to->n_disks; i++)
		if (*tuning_bus(from, to->disks[i]->target))
			wire_set(&to->disks[i]->bus, tuning_bus(from, to->disks[i]->target));
}

static void tuning_copy_cards_and_cpus(Wire__Essence *to, const Wire__Essence *from)
{
	for (size_t i = 0; i < to->n_nics; i++) {
		const Wire__Nic *card = tuning_card(from, to->nics[i]->mac);

		if (!card)
			continue;
		to->nics[i]->queues = card->queues;
		to->nics[i]->mtu = card->mtu;
	}
	pinned_cpus_set(to, from->pinned_cpus, from->n_pinned_cpus);
}

void tuning_copy(Wire__Essence *to, const Wire__Essence *from)
{
	tuning_copy_buses(to, from);
	tuning_copy_cards_and_cpus(to, from);
}

bool tuning_may_be_in(const char *xml)
{
	return strstr(xml, "cpuset=") || strstr(xml, "queues=") || strstr(xml, "<mtu ");
}

static Wire__Essence *tuning_read(const char *xml)
{
	Wire__Essence *read = NULL;
	char why[DOMAIN_WHY_SIZE];

	return domain_essence_read(xml, strlen(xml), NULL, &read, why, sizeof(why)) == 0 ? read
											 : NULL;
}

void tuning_fill_cards_and_cpus(Wire__Essence *essence, const char *xml)
{
	_cleanup_(wire_freep) Wire__Essence *read = tuning_read(xml);

	if (read)
		tuning_copy_cards_and_cpus(essence, read);
}

void tuning_fill_unknown_buses(Wire__Essence *essence, const char *xml)
{
	_cleanup_(wire_freep) Wire__Essence *read = NULL;

	for (size_t i = 0; !read && i < essence->n_disks; i++)
		if (!*essence->disks[i]->bus && !(read = tuning_read(xml)))
			return;
	if (read)
		tuning_copy_buses(essence, read);
}
