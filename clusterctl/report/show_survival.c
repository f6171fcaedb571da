/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/show_survival.h"

#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/report/show_outage.h"

enum { NAMES_MAX = 3, STEPS_MAX = 4 };

/* The worst comes first. */
enum consequence { NO_QUORUM, DOWN, UNKNOWN, LATE, NO_DISKS, OPTED_OUT, BACK, NOTHING, ALL };

static const struct {
	const char *kind, *subject, *verb;
} failures[] = {
	{ "node", "node", "crashes" },
	{ "power", "node", "loses power" },
	{ "domain", "failure domain", "fails" },
	{ "link", "network of Corosync", "fails" },
	{ "fence", "fence device", "fails" },
	{ "path", "node", "loses a volume" },
	{ "volume", "volume", "fails" },
	{ "uplink", "bridge", "loses its uplink" },
};

static enum consequence consequence_of(const json_t *row)
{
	if (!field_true(row, "goes_on"))
		return NO_QUORUM;
	if (field_number(row, "late"))
		return field_number(row, "lost") ? DOWN : LATE;
	if (!field_is(row, "level", "ok"))
		return field_number(row, "lost") ? DOWN : UNKNOWN;
	if (field_number(row, "lost"))
		return field_is(row, "kind", "volume") ? NO_DISKS : OPTED_OUT;
	return field_number(row, "back") ? BACK : NOTHING;
}

/* The rows of one consequence, joined. */
struct toll {
	struct buf causes, remedies;
	json_int_t lost, late, yielding, back_ms;
	const json_t *slowest; /* the row that has that back_ms */
	unsigned kinds_n;
	bool is_partial;
	bool are_all; /* no single failure was left out of the rows */
};

static void raise_to(json_int_t *most, json_int_t value)
{
	*most = value > *most ? value : *most;
}

static void add_row(struct toll *toll, const json_t *row)
{
	raise_to(&toll->lost, field_number(row, "lost"));
	raise_to(&toll->yielding, field_number(row, "yielding"));
	raise_to(&toll->late, field_number(row, "late"));
	if (field_number(row, "back_ms") > toll->back_ms)
		toll->slowest = row;
	raise_to(&toll->back_ms, field_number(row, "back_ms"));
	toll->is_partial |= field_true(row, "partial");
}

char *show_survival_step(const json_t *row, size_t step)
{
	const json_t *steps = json_object_get(row, "remedies"), *word;
	_cleanup_(buf_free) struct buf line = { 0 };
	size_t i;

	if (!json_array_size(steps))
		return mem_strdup(field_text(row, "remedy"));
	buf_append_str(&line, "clusterctl");
	json_array_foreach(json_object_get(json_array_get(steps, step), "command"), i, word)
		buf_printf(&line, " %s", json_string_value(word) ?: "");
	return buf_steal_str(&line);
}

char *show_survival_cost(const json_t *row)
{
	const json_t *worsens = json_object_get(row, "worsens");
	bool is_untried =
		*field_text(row, "remedy") && json_is_false(json_object_get(row, "tried"));
	_cleanup_(buf_free) struct buf names = { 0 };
	size_t n = json_array_size(worsens);

	for (size_t i = 0; i < n && i < NAMES_MAX; i++)
		buf_printf(&names, "%s%s", i ? ", " : "",
			   json_string_value(json_array_get(worsens, i)) ?: "");
	if (n > NAMES_MAX)
		buf_printf(&names, " and %zu more", n - NAMES_MAX);
	if (!n)
		return mem_strdup(is_untried ? "was not fully tried in this large cluster" : "");
	return mem_printf("makes %s worse%s", buf_str(&names),
			  is_untried ? ", and perhaps others" : "");
}

/* The first row of a kind stands for the remedies of the others. */
static void add_remedy(struct toll *toll, const json_t *row, bool *has_remedy)
{
	const json_t *steps = json_object_get(row, "remedies");
	size_t n = steps ? json_array_size(steps) : *field_text(row, "remedy") != '\0';
	_cleanup_(buf_free) struct buf lines = { 0 };
	_cleanup_(freep) char *cost = show_survival_cost(row);

	for (size_t i = 0; i < n && i < STEPS_MAX; i++) {
		_cleanup_(freep) char *step = show_survival_step(row, i);

		buf_printf(&lines, "    %s %s\n", i ? "  Then:" : "Remedy:", step);
	}
	if (n > STEPS_MAX)
		buf_printf(&lines, "    Add --show %s for the other %zu steps.\n",
			   field_text(row, "failure"), n - STEPS_MAX);
	if (*cost)
		buf_printf(&lines, "    This remedy %s.\n", cost);
	if (*field_text(row, "advice"))
		buf_printf(&lines, "    Advice: %s\n", field_text(row, "advice"));
	if (*has_remedy || !lines.len)
		return;
	*has_remedy = true;
	if (strstr(buf_str(&toll->remedies), buf_str(&lines)))
		return;
	if (toll->remedies.len)
		buf_printf(&toll->remedies, "    For %s:\n", field_text(row, "failure"));
	buf_append_str(&toll->remedies, buf_str(&lines));
}

static void add_kind(struct toll *toll, const json_t *rows, size_t f, enum consequence consequence)
{
	_cleanup_(buf_free) struct buf names = { 0 };
	size_t i, all = 0, n = 0;
	bool has_remedy = consequence > LATE;
	const json_t *row;

	json_array_foreach(rows, i, row) {
		if (!field_is(row, "kind", failures[f].kind))
			continue;
		all++;
		if (consequence_of(row) != consequence)
			continue;
		add_row(toll, row);
		add_remedy(toll, row, &has_remedy);
		if (n++ < NAMES_MAX)
			buf_printf(&names, "%s%s", names.len ? ", " : "",
				   field_text(row, "failure"));
	}
	/* The failure of an idle node is not worth a sentence beside that of a busy one. */
	if (!n || (consequence == NOTHING && n < all))
		return;
	if (n > NAMES_MAX)
		buf_printf(&names, " and %zu more", n - NAMES_MAX);
	toll->kinds_n++;
	buf_append_str(&toll->causes, toll->causes.len ? ", or if " : "If ");
	if (toll->are_all && n == all && n > 1)
		buf_printf(&toll->causes, "any %s %s", failures[f].subject, failures[f].verb);
	else
		buf_printf(&toll->causes, "a %s %s (%s)", failures[f].subject, failures[f].verb,
			   buf_str(&names));
}

/* "1 VM stays", "up to 3 VMs stay" */
static void say_vms(struct buf *text, json_int_t n, const char *of_one, const char *of_more)
{
	if (n == 1)
		buf_printf(text, "1 VM %s", of_one);
	else
		buf_printf(text, "up to %" JSON_INTEGER_FORMAT " VMs %s", n, of_more);
}

static void say_effect(const struct toll *toll, enum consequence consequence, struct buf *text)
{
	_cleanup_(freep) char *time = show_span(toll->back_ms, toll->is_partial);

	switch (consequence) {
	case NO_QUORUM:
		buf_append_str(text, "the cluster loses its quorum and restarts no VM");
		buf_append_str(text, toll->lost ? ", and " : ", but the VMs keep running");
		if (toll->lost)
			say_vms(text, toll->lost, "goes down", "go down");
		break;
	case DOWN:
		say_vms(text, toll->lost, "stays down", "stay down");
		buf_append_str(text, toll->late ? ", and others come back late" : "");
		break;
	case UNKNOWN:
		buf_append_str(text, "the outcome is unknown");
		break;
	case LATE:
		say_vms(text, toll->late, "comes", "come");
		buf_append_str(text, " back later than the setting back= allows");
		break;
	case NO_DISKS:
		say_vms(text, toll->lost, "is", "are");
		buf_append_str(text, " down until it is back, which no failover can prevent");
		break;
	case OPTED_OUT:
		say_vms(text, toll->lost, "that is", "that are");
		buf_printf(text, " set to yield, or not to fail over, %s down, and any others "
			   "come back",
			   toll->lost == 1 ? "stays" : "stay");
		break;
	case BACK:
		buf_append_str(text, "the VMs come back by themselves");
		if (toll->back_ms && toll->kinds_n > 1)
			buf_printf(text, "; in the worst case, %s, that takes %s",
				   field_text(toll->slowest, "failure"), time);
		else if (toll->back_ms)
			buf_printf(text, "; in the worst case that takes %s", time);
		break;
	default:
		buf_append_str(text, "no VM goes down");
	}
	if (!toll->yielding)
		return;
	buf_append_str(text, "; on other nodes, ");
	say_vms(text, toll->yielding, "is", "are");
	buf_append_str(text, " shut down to give way (yield=yes)");
}

void show_survival_summary(const json_t *rows, bool are_all, struct buf *text)
{
	for (enum consequence consequence = 0; consequence < ALL; consequence++) {
		struct toll toll = { .are_all = are_all };

		for (size_t f = 0; f < ARRAY_SIZE(failures); f++)
			add_kind(&toll, rows, f, consequence);
		if (toll.causes.len) {
			buf_printf(text, "%s, ", buf_str(&toll.causes));
			say_effect(&toll, consequence, text);
			buf_printf(text, ".\n%s", buf_str(&toll.remedies));
		}
		buf_free(&toll.causes);
		buf_free(&toll.remedies);
	}
}
