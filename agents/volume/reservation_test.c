/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/volume/reservation_test.h"

#include <stdio.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "csv/driver/reservation_test.h"
#include "messages/message.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/utf8.h"

enum { FINDINGS = 4 };

static void test_add_finding(Wire__Seen *seen, const char *name, const char *value)
{
	Wire__Finding *finding = wire_new(&wire__finding__descriptor);
	_cleanup_(freep) char *text = mem_strndup(value, wire_text_fit(value, WIRE_STRING_MAX));

	wire_text_line(text);
	wire_set(&finding->name, name);
	wire_set(&finding->value, text);
	seen->findings[seen->n_findings++] = finding;
}

static uint32_t survey_other_node(const Wire__Survey *survey)
{
	const Wire__Drill *drill = survey->drill;

	for (size_t i = 0; i < drill->n_pair; i++)
		if (drill->pair[i] != survey->node)
			return drill->pair[i];
	return 0;
}

Wire__Seen *trying_do(const struct lun_place *place, const Wire__Survey *survey)
{
	Wire__Seen *seen = wire_new(&wire__seen__descriptor);
	char why[VOLUME_WHY_SIZE] = "", turn[16];
	_cleanup_(buf_free) struct buf words = { 0 };
	bool no_abort = false;
	struct reservation_test drill;
	int r;

	seen->subject = WIRE__SURVEY__SUBJECT__DRILL;
	if (!survey->drill || !survey->node || !*survey->cluster) {
		wire_set(&seen->why, "the request lacks a test, node or cluster");
		return seen;
	}
	drill = (struct reservation_test){ .place = place,
					   .cluster = survey->cluster,
					   .wwid = survey->drill->wwid,
					   .node = survey->node,
					   .other = survey_other_node(survey),
					   .run = survey->drill->run };
	r = reservation_test_do(&drill, survey->drill->what, &no_abort, why);
	snprintf(turn, sizeof(turn), "%u", survey->drill->turn);
	seen->findings = mem_new_array(Wire__Finding *, FINDINGS);
	test_add_finding(seen, "result", reservation_test_word(r));
	test_add_finding(seen, "turn", turn);
	/* A finding is short, and on no record: it has the words alone. */
	message_words(why, &words);
	if (r < 0)
		test_add_finding(seen, "why", buf_str(&words));
	if (no_abort)
		test_add_finding(seen, "no-abort", "yes");
	return seen;
}
