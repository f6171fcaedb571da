/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/pinned_cpus.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"

enum { PINNED_CPUS = PINNED_WORDS * 64 };

static bool cpuset_take_number(const char **text, unsigned long *ret)
{
	char *end;

	*text += strspn(*text, " ");
	if (**text < '0' || **text > '9')
		return false;
	*ret = strtoul(*text, &end, 10);
	*text = end + strspn(end, " ");
	return true;
}

void pinned_cpus_add(const char *text, uint64_t all[PINNED_WORDS])
{
	uint64_t set[PINNED_WORDS] = { 0 };

	while (text && *(text += strspn(text, " "))) {
		bool excludes = *text == '^';
		unsigned long first, last;

		text += excludes;
		if (!cpuset_take_number(&text, &first))
			return;
		last = first;
		if (*text == '-') {
			text++;
			if (excludes || !cpuset_take_number(&text, &last) || last < first)
				return;
		}
		if (*text && *text++ != ',')
			return;
		for (unsigned long cpu = first; cpu <= last && cpu < PINNED_CPUS; cpu++)
			if (excludes)
				set[cpu / 64] &= ~(UINT64_C(1) << cpu % 64);
			else
				set[cpu / 64] |= UINT64_C(1) << cpu % 64;
	}
	for (size_t i = 0; i < PINNED_WORDS; i++)
		all[i] |= set[i];
}

void pinned_cpus_set(Wire__Essence *essence, const uint64_t *words, size_t n)
{
	while (n && !words[n - 1])
		n--;
	free(essence->pinned_cpus);
	essence->pinned_cpus = n ? mem_dup(words, n * sizeof(*words)) : NULL;
	essence->n_pinned_cpus = n;
}

void pinned_cpus_read(const xmlNode *domain, Wire__Essence *essence)
{
	const xmlNode *vcpu = dom_child(domain, "vcpu");
	uint64_t all[PINNED_WORDS] = { 0 }, number;
	uint32_t pinned = 0;

	for (const xmlNode *pin = dom_child(dom_child(domain, "cputune"), "vcpupin"); pin;
	     pin = dom_next(pin, "vcpupin")) {
		if (text_parse_uint(dom_attr(pin, "vcpu") ?: "", 0, essence->vcpus - 1,
				    &number) < 0)
			continue;
		pinned_cpus_add(dom_attr(pin, "cpuset"), all);
		pinned++;
	}
	/* That set is for the vCPUs without a pin of their own, unless numad places them. */
	if (pinned < essence->vcpus && !dom_attr_is(vcpu, "placement", "auto"))
		pinned_cpus_add(dom_attr(vcpu, "cpuset"), all);
	pinned_cpus_set(essence, all, PINNED_WORDS);
}

static uint64_t pinned_by_both(const Wire__Essence *a, const Wire__Essence *b, size_t word)
{
	return word < a->n_pinned_cpus && word < b->n_pinned_cpus
		       ? a->pinned_cpus[word] & b->pinned_cpus[word]
		       : 0;
}

bool pinned_cpus_overlap(const Wire__Essence *a, const Wire__Essence *b)
{
	for (size_t i = 0; i < a->n_pinned_cpus; i++)
		if (pinned_by_both(a, b, i))
			return true;
	return false;
}

char *pinned_cpus_text(const Wire__Essence *a, const Wire__Essence *b)
{
	struct buf text = { 0 };

	for (size_t cpu = 0; cpu < a->n_pinned_cpus * 64; cpu++) {
		size_t first = cpu;

		while (pinned_by_both(a, b, cpu / 64) >> cpu % 64 & 1)
			cpu++;
		if (cpu > first)
			buf_printf(&text, "%s%zu", text.len ? "," : "", first);
		if (cpu > first + 1)
			buf_printf(&text, "-%zu", cpu - 1);
	}
	return buf_steal_str(&text);
}
