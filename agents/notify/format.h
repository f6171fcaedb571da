/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Format: a message (message.h) as its receivers want it. Pure; the caller frees the results. */
#ifndef AGENTS_NOTIFY_FORMAT_H
#define AGENTS_NOTIFY_FORMAT_H

#include <jansson.h>

/* With its headers, for sendmail. params: those of the channel. */
char *format_mail(const json_t *message, const json_t *params);
/* The body for a webhook with that format. */
char *format_webhook(const json_t *message, const char *format, json_int_t wall_ms);
/* The value of X-Clusterd-Signature for that body; NULL if GnuTLS refuses. */
char *format_signature(const char *key, size_t key_len, const char *body, json_int_t wall_ms);
/* The input of a program. The last items lose "args" and "url" if it would exceed max bytes. */
char *format_program(const json_t *message, size_t max);
/* The value of a header; unless it is plain, as words of RFC 2047 joined by separator. */
char *format_header(const char *text, const char *separator);

#endif
