/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "validate/finding.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

void findings_add(struct findings *findings, const char *name, const char *of, const char *format,
		  ...)
{
	struct finding *finding;
	va_list args;

	findings->items = mem_resize(findings->items, findings->n + 1, sizeof(*findings->items));
	finding = &findings->items[findings->n++];
	*finding = (struct finding){ .link = FINDING_NO_LINK };
	finding->name = mem_strdup(name);
	finding->of = mem_strdup(of);
	va_start(args, format);
	finding->value = mem_vprintf(format, args);
	va_end(args);
}

void findings_set_peer(struct findings *findings, const char *peer, long link)
{
	struct finding *finding = &findings->items[findings->n - 1];

	free(finding->peer);
	finding->peer = mem_strdup(peer);
	finding->link = link;
}

const char *findings_value(const struct findings *findings, const char *name)
{
	for (size_t i = 0; i < findings->n; i++)
		if (strcmp(findings->items[i].name, name) == 0)
			return findings->items[i].value;
	return NULL;
}

void findings_free(struct findings *findings)
{
	for (size_t i = 0; i < findings->n; i++) {
		free(findings->items[i].name);
		free(findings->items[i].of);
		free(findings->items[i].value);
		free(findings->items[i].peer);
	}
	free(findings->items);
	*findings = (struct findings){ 0 };
}
