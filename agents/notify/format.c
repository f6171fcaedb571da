/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/format.h"

#include <ctype.h>
#include <gnutls/crypto.h>
#include <time.h>

#include "agents/notify/message.h"
#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"

enum {
	WORD_MAX = 50, MAIL_LINE_MAX = 72, /* so that no encoded line is longer than 76 */
	NTFY_MAX = 4000,		   /* it makes an attachment of more than 4096 bytes */
	SHA256_SIZE = 32,
	EVENT_S = 15 * 60,
	FOREVER_S = 10 * 365 * 86400,
	SKEW_S = 60, /* Alertmanager ignores an earlier end that lies ahead of its own clock */
};

static json_t *utc_text(json_int_t seconds, bool for_mail)
{
	time_t time = (time_t)seconds;
	struct tm utc = { 0 };
	char text[64] = "";

	gmtime_r(&time, &utc);
	strftime(text, sizeof(text), for_mail ? "%a, %d %b %Y %T +0000" : "%FT%TZ", &utc);
	return json_string(text);
}

char *format_header(const char *text, const char *separator)
{
	bool plain = !strstr(text, "=?");
	struct buf out = { 0 };
	size_t word = 0;

	for (const uint8_t *at = (const uint8_t *)text; *at; at++)
		plain &= *at >= ' ' && *at <= '~';
	if (plain)
		return mem_strdup(text);
	for (const uint8_t *at = (const uint8_t *)text; *at; at++) {
		if (out.len - word > WORD_MAX && (*at & 0xc0) != 0x80) {
			buf_printf(&out, "?=%s", separator);
			word = out.len;
		}
		if (out.len == word)
			buf_append_str(&out, "=?UTF-8?Q?");
		buf_printf(&out, isalnum(*at) ? "%c" : "=%02X", *at);
	}
	buf_append_str(&out, "?=");
	return buf_steal_str(&out);
}

static void write_quoted_printable(struct buf *out, const char *text)
{
	size_t line = out->len;

	for (const uint8_t *at = (const uint8_t *)text; *at; at++) {
		bool plain = *at == '\n' || (*at > ' ' && *at <= '~' && *at != '=') ||
			     (*at == ' ' && at[1] != '\n');

		if (*at != '\n' && out->len - line > MAIL_LINE_MAX) {
			buf_append_str(out, "=\n");
			line = out->len;
		}
		buf_printf(out, plain ? "%c" : "=%02X", *at);
		if (*at == '\n')
			line = out->len;
	}
}

static void write_incident_links(struct buf *out, const json_t *message)
{
	const json_t *item;
	size_t i;

	json_array_foreach(json_object_get(message, "items"), i, item) {
		_cleanup_(freep) char *line = mem_printf("\nThe page of %s: %s\n",
							 field_text(item, "key"),
							 field_text(item, "url"));

		if (field_number(json_object_get(item, "args"), "incident"))
			write_quoted_printable(out, line);
	}
}

char *format_mail(const json_t *message, const json_t *params)
{
	_cleanup_(freep) char *subject = format_header(field_text(message, "title"), "\n ");
	json_auto_t *date = utc_text(field_number(message, "time_ms") / 1000, true);
	struct buf out = { 0 };

	if (*field_text(params, "from"))
		buf_printf(&out, "From: %s\n", field_text(params, "from"));
	buf_printf(&out, "To: %s\nSubject: %s\nDate: %s\nMessage-ID: <%s@clusterd.invalid>\n"
		   "Auto-Submitted: auto-generated\nMIME-Version: 1.0\n"
		   "Content-Type: text/plain; charset=utf-8\n"
		   "Content-Transfer-Encoding: quoted-printable\n\n",
		   field_text(params, "to"), subject, json_string_value(date),
		   field_text(message, "id"));
	write_quoted_printable(&out, field_text(message, "message"));
	write_incident_links(&out, message);
	return buf_steal_str(&out);
}

static json_t *for_slack(const json_t *message)
{
	_cleanup_(freep) char *text = mem_printf("[%s] %s%s", field_text(message, "cluster"),
						 field_text(message, "message"),
						 field_text(message, "url"));
	_cleanup_(buf_free) struct buf out = { 0 };

	for (const char *at = text; *at; at++)
		if (strchr("&<>", *at))
			buf_append_str(&out, *at == '&' ? "&amp;" : *at == '<' ? "&lt;" : "&gt;");
		else
			buf_append_byte(&out, (uint8_t)*at);
	return json_pack("{s:s,s:b,s:b}", "text", buf_str(&out), "mrkdwn", false, "unfurl_links",
			 false);
}

static json_t *alert_of(const json_t *message, const json_t *item, bool critical, json_int_t end_s)
{
	json_int_t start_s = field_number(item, "since_ms") / 1000;
	const char *key = field_text(item, "key");

	return json_pack("{s:{s:s,s:s,s:s,s:s,s:s},s:{s:s},s:s,s:o,s:o}", "labels", "alertname",
			 field_is(item, "what", "test")	     ? "ClusterdTest"
			 : strncmp(key, "incident ", 9) == 0 ? "ClusterdFailover"
							     : "ClusterdProblem",
			 "cluster", field_text(message, "cluster"),
			 "uuid", field_text(message, "uuid"), "key", key,
			 "severity", critical ? "critical" : "warning",
			 "annotations", "summary", field_text(item, "text"),
			 "generatorURL", field_text(item, "url"),
			 "startsAt", utc_text(start_s < end_s ? start_s : end_s, false),
			 "endsAt", utc_text(end_s, false));
}

/* A problem in the log fires until its end is told. Other alerts have nobody sure to end them. */
static json_t *for_alertmanager(const json_t *message, json_int_t now_s)
{
	json_t *alerts = json_array(), *item;
	size_t i;

	json_array_foreach(json_object_get(message, "items"), i, item) {
		bool critical = field_true(item, "critical");
		bool is_over = field_is(item, "what", "failover") && !critical;
		int lasts_s = field_is(item, "what", "ends")		    ? -SKEW_S
			      : is_over || !field_number(message, "number") ? EVENT_S : FOREVER_S;

		json_array_append_new(alerts, alert_of(message, item, critical, now_s + lasts_s));
		/* With the other severity it was another alert. */
		if (is_over || field_is(item, "what", critical ? "worsens" : "changes"))
			json_array_append_new(alerts,
					      alert_of(message, item, !critical, now_s - SKEW_S));
	}
	return alerts;
}

char *format_signature(const char *key, size_t key_len, const char *body, json_int_t wall_ms)
{
	_cleanup_(freep) char *text = mem_printf("%lld.%s", wall_ms / 1000, body);
	struct buf out = { 0 };
	uint8_t sum[SHA256_SIZE];

	if (gnutls_hmac_fast(GNUTLS_MAC_SHA256, key, key_len, text, strlen(text), sum) < 0)
		return NULL;
	buf_printf(&out, "t=%lld,sha256=", wall_ms / 1000);
	for (size_t i = 0; i < sizeof(sum); i++)
		buf_printf(&out, "%02x", sum[i]);
	return buf_steal_str(&out);
}

char *format_program(const json_t *message, size_t max)
{
	json_auto_t *copy = json_deep_copy(message);
	json_t *items = json_object_get(copy, "items");
	size_t i = json_array_size(items);

	while (i-- && json_dumpb(copy, NULL, 0, JSON_COMPACT) > max) {
		json_object_del(json_array_get(items, i), "args");
		json_object_del(json_array_get(items, i), "url");
	}
	return json_dumps(copy, JSON_COMPACT);
}

char *format_webhook(const json_t *message, const char *format, json_int_t wall_ms)
{
	json_auto_t *body = NULL;

	if (strcmp(format, "text") == 0)
		return message_cut(field_text(message, "message"), NTFY_MAX);
	if (strcmp(format, "slack") == 0)
		body = for_slack(message);
	if (strcmp(format, "alertmanager") == 0)
		body = for_alertmanager(message, wall_ms / 1000);
	return json_dumps(body ? body : message, JSON_COMPACT);
}
