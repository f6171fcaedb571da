/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Format: a message (message.h) as its receivers want it. Pure; the caller frees the results. */
#ifndef AGENTS_NOTIFY_FORMAT_H
#define AGENTS_NOTIFY_FORMAT_H

#include <jansson.h>

/* With its headers, for sendmail. params: those of the channel. */
char *format_mail(const json_t *message, const json_t *params);
/* The body for a webhook with that format. */
char *format_webhook(const json_t *message, const char *format, json_int_t wall_ms);
/* The value of a header; unless it is plain, as words of RFC 2047 joined by separator. */
char *format_header(const char *text, const char *separator);

#endif
