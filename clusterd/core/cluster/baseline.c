/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/cluster/baseline.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "messages/released.h"
#include "validate/drift.h"
#include "wire/limits.h"
#include "wire/message.h"

/* All traits of a node together; what is beyond is not compared. It has some 3 KiB. */
enum { TRAITS_BYTES = 16 * 1024 };

/* ------------------------------------------------------------------ what a node is like */

static void add_text_finding(struct findings *findings, const char *name, const char *text)
{
	if (*text)
		findings_add(findings, name, "", "%s", text);
}

static void add_names_finding(struct findings *findings, const char *name, char *const *names,
			      size_t n)
{
	_cleanup_(freep) char *text = text_join((const char *const *)names, n, " ");

	findings_add(findings, name, "", "%s", text);
}

/* Nothing is known of what libvirt has while it does not answer. */
static void add_facts(struct findings *findings, const Wire__NodeFacts *facts)
{
	add_text_finding(findings, "kernel", facts->kernel_version);
	add_text_finding(findings, "clusterd", facts->daemon_version);
	findings_add(findings, "cpus", "", "%u", facts->cpus);
	findings_add(findings, "huge-pages", "", "%llu MiB",
		     (unsigned long long)(facts->pages_2m_mib + facts->pages_1g_mib));
	add_names_finding(findings, "bridges", facts->bridges, facts->n_bridges);
	if (!facts->agent_ok)
		return;
	add_text_finding(findings, "libvirt", facts->libvirt_version);
	add_text_finding(findings, "qemu", facts->qemu_version);
	add_text_finding(findings, "machines", facts->machines);
	add_text_finding(findings, "kvm", facts->kvm ? "yes" : "no");
	add_text_finding(findings, "uefi", facts->uefi ? "yes" : "no");
	add_names_finding(findings, "networks", facts->networks, facts->n_networks);
}

static void add_seen(struct findings *findings, const Wire__Seen *seen)
{
	for (size_t i = 0; i < seen->n_findings; i++)
		findings_add(findings, seen->findings[i]->name, seen->findings[i]->of, "%s",
			     seen->findings[i]->value);
}

static void add_traits(struct findings *findings, const Wire__Measure *measure)
{
	for (size_t i = 0; i < measure->n_traits; i++)
		findings_add(findings, measure->traits[i]->name, measure->traits[i]->of, "%s",
			     measure->traits[i]->value);
}

/* ------------------------------------------------------------------ its report */

static int compare_traits(const void *a, const void *b)
{
	const Wire__Trait *one = *(Wire__Trait *const *)a, *other = *(Wire__Trait *const *)b;
	int order = strcmp(one->name, other->name);

	if (order == 0)
		order = strcmp(one->of, other->of);
	return order ? order : strcmp(one->value, other->value);
}

/* In an order of their own: agents find things in any. */
static void take_traits(Wire__MeasureReport *report, const struct findings *now)
{
	size_t most = wire_list_max(&wire__measure_report__descriptor, "traits"), bytes = 0;

	report->traits = mem_new_array(Wire__Trait *, most);
	for (size_t i = 0; i < now->n && report->n_traits < most; i++) {
		const struct finding *finding = &now->items[i];
		Wire__Trait *trait;

		bytes += strlen(finding->of) + strlen(finding->value);
		if (!drift_counts(finding->name) || bytes > TRAITS_BYTES)
			continue;
		trait = wire_new(&wire__trait__descriptor);
		wire_set(&trait->name, finding->name);
		wire_set(&trait->of, finding->of);
		wire_set(&trait->value, finding->value);
		report->traits[report->n_traits++] = trait;
	}
	qsort(report->traits, report->n_traits, sizeof(*report->traits), compare_traits);
}

static int compare_texts(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* In such an order, too. */
static void take_changes(Wire__MeasureReport *report, const struct findings *changes)
{
	size_t most = wire_list_max(&wire__measure_report__descriptor, "changes"), n = 0;
	char **texts = mem_new_array(char *, changes->n);

	for (size_t i = 0; i < changes->n; i++) {
		texts[i] = mem_strdup(changes->items[i].value);
		wire_text_line(texts[i]);
	}
	if (changes->n)
		qsort(texts, changes->n, sizeof(*texts), compare_texts);
	for (size_t i = 0; i < changes->n; i++)
		if (n == most || (n && strcmp(texts[n - 1], texts[i]) == 0))
			free(texts[i]);
		else
			texts[n++] = texts[i];
	report->changes = texts;
	report->n_changes = n;
}

/* A difference that was found before stays while nothing is known about its subject. */
static void keep_open_changes(const Wire__Measure *measure, const struct findings *then,
			      const struct findings *now, struct findings *changes)
{
	_cleanup_(findings_free) struct findings unknown = { 0 };

	drift_unknown_subjects(then, now, &unknown);
	for (size_t i = 0; i < measure->n_changes; i++) {
		bool is_open = false;

		for (size_t k = 0; k < unknown.n && !is_open; k++)
			is_open = released_drift_is_about(measure->changes[i],
							  unknown.items[k].value);
		if (is_open)
			findings_add(changes, "", "", "%s", measure->changes[i]);
	}
}

Wire__MeasureReport *measure_report(const Wire__Measure *measure, const Wire__NodeFacts *facts,
				    const Wire__Seen *seen, bool as_new)
{
	_cleanup_(findings_free) struct findings then = { 0 }, now = { 0 }, changes = { 0 };
	Wire__MeasureReport *report = wire_new(&wire__measure_report__descriptor);

	add_traits(&then, measure);
	add_facts(&now, facts);
	add_seen(&now, seen);
	drift_compare(&then, &now, &changes);
	if (!as_new)
		keep_open_changes(measure, &then, &now, &changes);
	report->at_ms = measure->at_ms;
	take_changes(report, &changes);
	if (!as_new)
		return report;
	report->next_ms = measure->next_ms;
	take_traits(report, &now);
	return report;
}

bool baseline_has_changes(const Wire__Measure *measure, const Wire__MeasureReport *report)
{
	if (measure->n_changes != report->n_changes)
		return false;
	for (size_t i = 0; i < report->n_changes; i++)
		if (strcmp(measure->changes[i], report->changes[i]) != 0)
			return false;
	return true;
}
