/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The result of something that was asked of libvirt, with a sentence for people.
 *
 * It is what was found afterwards, not what a call returned: libvirt reports success for guests
 * that are dead and failure for migrations that took place.
 */
#ifndef MIGRATE_LIBVIRT_RESULT_H
#define MIGRATE_LIBVIRT_RESULT_H

#include <stdarg.h>
#include <stdio.h>

enum outcome_code {
	OUTCOME_OK,
	OUTCOME_FAILED, /* it is as it was before */
	OUTCOME_ABSENT, /* the guest is gone and nothing is left of it */
	OUTCOME_TIMEOUT,
	OUTCOME_REFUSED,   /* it was not even tried */
	OUTCOME_CANCELLED, /* given up on request; it is as it was before */
	OUTCOME_RAN_ON,    /* the source ran again, or may have: nothing was ended */
	OUTCOME_HOPELESS,  /* not within the limits that were given; it is as it was before */
	OUTCOME_UNFIT,     /* this node cannot run it as it is defined; it is as it was before */
	OUTCOME_GOES_ON,   /* all is well, and it takes another request */
	OUTCOME_OTHER_BACKUP, /* it was not tried, because another tool backs the guest up */
	OUTCOME_BACKUP_ENDED, /* that backup was ended; all else is as it was before */
	OUTCOME_UNREACHED,    /* the destination took no connection; it is as it was before */
};

struct outcome {
	enum outcome_code code;
	char text[600];
};

static inline void __attribute__((format(printf, 3, 4)))
outcome_set(struct outcome *outcome, enum outcome_code code, const char *format, ...)
{
	va_list args;

	outcome->code = code;
	va_start(args, format);
	vsnprintf(outcome->text, sizeof(outcome->text), format, args);
	va_end(args);
}

#endif
