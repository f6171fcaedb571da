/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Receives an ISO or an image from a stream. The file gets its name only when it is complete,
 * checked, unpacked and on disk (clusterctl/vm/staging.h), and never replaces another one.
 */
#ifndef CLUSTERCTL_CONTENT_RECEIVE_H
#define CLUSTERCTL_CONTENT_RECEIVE_H

#include <gnutls/crypto.h>

#include "clusterctl/client/session.h"

struct reception {
	struct ctl *ctl;
	const char *name;
	uint64_t bytes; /* that must arrive; 0: the stream's end is the file's end */
	const char *checksum;		/* as typed; NULL: none */
	bool acknowledges;		/* stdout gets a line for each MiB that has arrived */
	/* Says whether a stream that has ended was complete; NULL: its length tells. */
	bool (*has_succeeded)(void *context, struct ctl_error *ret_error);
	void *context;

	/* reception_prepare() fills in the rest. */
	json_t *volume;
	const char *directory;
	char *bare_name;		/* the name without the endings of wrappings */
	char *file;			/* DIRECTORY/BARE_NAME */
	gnutls_digest_algorithm_t algorithm;
};

/* Checks all that is known before the first byte. The caller frees the reception in any case. */
bool reception_prepare(struct reception *reception, const char *volume,
		       struct ctl_error *ret_error);
void reception_free(struct reception *reception);

/* Returns the record of the file that it would make. */
json_t *reception_plan(const struct reception *reception);
/* Returns the new file's record, a NewImage of the API; NULL with an error, and nothing is left. */
json_t *reception_run(struct reception *reception, int stream, struct ctl_error *ret_error);

#endif
