/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "validate/drift.h"

#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"

enum { NAME_MAX_BYTES = 120 };

/* How a finding is compared. */
enum comparison {
	VALUE,		/* any other one; but "yes" is always good */
	AMOUNT,		/* the kernel keeps a little more or less of it for itself at each boot */
	NAMES,		/* one that has come or gone */
	NAMES_KEPT,	/* one that is gone: new ones come with each version, and do no harm */
};

static const struct trait {
	const char *finding, *what;
	enum comparison comparison;
} traits[] = {
	{ "kernel", "kernel", VALUE },
	{ "clusterd", "clusterd", VALUE },
	{ "corosync", "Corosync", VALUE },
	{ "libvirt", "libvirt", VALUE },
	{ "qemu", "QEMU", VALUE },
	{ "machines", "machine type", NAMES_KEPT },
	{ "uefi", "UEFI for guests", VALUE },
	{ "microcode", "microcode", VALUE },
	{ "firmware", "firmware", VALUE },
	{ "adapter", "firmware", VALUE },
	{ "cpus", "processors", VALUE },
	{ "kvm", "KVM", VALUE },
	{ "slat", "EPT or NPT", VALUE },
	{ "no-execute", "NX", VALUE },
	{ "ram", "memory", AMOUNT },
	{ "huge-pages", "huge pages", AMOUNT },
	{ "numa", "NUMA nodes", VALUE },
	{ "bridges", "bridge", NAMES },
	{ "bridge", "bridge", VALUE },
	{ "networks", "network", NAMES },
	{ "security", "security module", VALUE },
	{ "libvirt-setting", "libvirt's setting", VALUE },
	{ "unit", "start at boot", VALUE },
	{ "manager", "another cluster manager", VALUE },
	{ "time-zone", "time zone", VALUE },
};

static const struct trait *trait_of(const char *finding)
{
	for (size_t i = 0; i < ARRAY_SIZE(traits); i++)
		if (strcmp(traits[i].finding, finding) == 0)
			return &traits[i];
	return NULL;
}

bool drift_counts(const char *name)
{
	return trait_of(name) != NULL;
}

/* ---------------------------------------------------------------- names, with blanks between */

static bool is_among(const char *names, const char *name, size_t len)
{
	for (const char *at = names; *at; at += strspn(at, " ")) {
		size_t n = strcspn(at, " ");

		if (n == len && strncmp(at, name, len) == 0)
			return true;
		at += n;
	}
	return false;
}

/* One difference for each: when one of them is put right, nothing else is said in other words. */
static void tell_names(const struct trait *trait, const char *names, const char *others,
		       const char *how, struct findings *changes)
{
	size_t len;

	for (const char *at = names; *at; at += len, at += strspn(at, " ")) {
		len = strcspn(at, " ");
		if (!is_among(others, at, len))
			findings_add(changes, trait->finding, "", "%s %.*s is %s", trait->what,
				     len < NAME_MAX_BYTES ? (int)len : NAME_MAX_BYTES, at, how);
	}
}

/* ---------------------------------------------------------------- values */

/* To a hundredth: of 64 modules, one that is missing is more. */
static bool is_as_much(const char *then, const char *now)
{
	unsigned long long a = strtoull(then, NULL, 10), b = strtoull(now, NULL, 10);

	return (a > b ? a - b : b - a) * 100 <= (a > b ? a : b);
}

static bool trait_is_same(const struct trait *trait, const char *then, const char *now)
{
	return strcmp(then, now) == 0 || (trait->comparison == AMOUNT && is_as_much(then, now));
}

/* There may be several of one kind, like the ports of a card: one of them was so then. */
static const struct finding *baseline_find(const struct findings *then, const struct finding *now,
					   const struct trait *trait)
{
	const struct finding *found = NULL;

	for (size_t i = 0; i < then->n; i++) {
		const struct finding *one = &then->items[i];

		if (strcmp(one->name, now->name) != 0 || strcmp(one->of, now->of) != 0)
			continue;
		if (trait_is_same(trait, one->value, now->value))
			return one;
		found = one;
	}
	return found;
}

static bool finding_is_well(const struct finding *finding)
{
	return strcmp(finding->value, "yes") == 0;
}

static bool is_less(const char *a, const char *b)
{
	return strtoull(a, NULL, 10) < strtoull(b, NULL, 10);
}

/* The common beginning of all differences of one thing. */
static void drift_begin_text(struct buf *words, const struct trait *trait,
			     const struct finding *finding)
{
	buf_append_str(words, trait->what);
	if (*finding->of)
		buf_printf(words, " of %.60s", finding->of);
}

/* How much there is now is not told: after the next boot it would be another difference. */
static void tell_value(const struct trait *trait, const struct finding *then,
		       const struct finding *now, struct findings *changes)
{
	_cleanup_(buf_free) struct buf words = { 0 };

	if (trait_is_same(trait, then->value, now->value) || finding_is_well(now))
		return;
	if (trait->comparison == AMOUNT) {
		findings_add(changes, trait->finding, "", "%s: %s than %.70s", trait->what,
			     is_less(now->value, then->value) ? "less" : "more", then->value);
		return;
	}
	drift_begin_text(&words, trait, now);
	if (*now->of || finding_is_well(then))
		buf_append_byte(&words, ':');
	buf_printf(&words, " %.70s", now->value);
	if (!finding_is_well(then))
		buf_printf(&words, " (was %.70s)", then->value);
	findings_add(changes, trait->finding, now->of, "%s", buf_str(&words));
}

void drift_compare(const struct findings *then, const struct findings *now,
		   struct findings *changes)
{
	for (size_t i = 0; i < now->n; i++) {
		const struct finding *is = &now->items[i];
		const struct trait *trait = trait_of(is->name);
		const struct finding *was = trait ? baseline_find(then, is, trait) : NULL;

		if (!was)
			continue;
		if (trait->comparison < NAMES) {
			tell_value(trait, was, is, changes);
			continue;
		}
		tell_names(trait, was->value, is->value, "gone", changes);
		if (trait->comparison == NAMES)
			tell_names(trait, is->value, was->value, "new", changes);
	}
}

static bool finding_is_known(const struct findings *now, const struct finding *finding)
{
	for (size_t i = 0; i < now->n; i++)
		if (strcmp(now->items[i].name, finding->name) == 0 &&
		    strcmp(now->items[i].of, finding->of) == 0)
			return true;
	return false;
}

void drift_unknown_subjects(const struct findings *then, const struct findings *now,
			    struct findings *subjects)
{
	for (size_t i = 0; i < then->n; i++) {
		_cleanup_(buf_free) struct buf words = { 0 };
		const struct trait *trait = trait_of(then->items[i].name);

		if (!trait || finding_is_known(now, &then->items[i]))
			continue;
		drift_begin_text(&words, trait, &then->items[i]);
		findings_add(subjects, "", "", "%s", buf_str(&words));
	}
}
