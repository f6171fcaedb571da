/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_OVERVIEW_H
#define CLUSTERD_CONTROL_OVERVIEW_H

/*
 * The overview is the whole cluster in brief, with its problems: made once for all who watch, and
 * only while somebody asks. A look at it is done in turns of a few milliseconds. All looks together
 * get a hundredth of the daemon's time, so a large cluster that keeps changing is shown less often.
 */

#include "clusterd/control/feed.h"
#include "clusterd/control/read.h"

struct overview *overview_new(void);
void overview_free(struct overview *overview);

/* False: nobody wants it. Else overview_work() is to be called after that time. */
bool overview_is_due(const struct overview *overview, uint64_t *ret_in_ms);
/* One turn. True: there is news for its readers. */
bool overview_work(struct overview *overview, const struct read_source *source);

/* Returns the look that a new reader waits for. */
uint64_t overview_ask(struct overview *overview, const struct read_source *source);
/* Both are NULL until that look is done. Borrowed, until the next turn. */
const struct feed *overview_feed(struct overview *overview, uint64_t look);
json_t *overview_problems(struct overview *overview, uint64_t look);

#endif
