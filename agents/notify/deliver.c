/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/deliver.h"

#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/notify/format.h"
#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "process/clock.h"
#include "process/run.h"

enum { SAID_MAX = 200 };

static const char *param_of(const struct delivery *delivery, const char *key)
{
	return field_text(json_object_get(delivery->channel, "params"), key);
}

/* NULL if the program has exited by itself, with any status. */
static char *run_sender(const struct delivery *delivery, const struct argv *argv,
			const char *input, struct run_result *ret)
{
	/* Exim delivers in a process that its sendmail leaves behind. */
	const struct run run = { argv, SAID_MAX, SAID_MAX, .leaves_processes = true,
				 .death_signal = SIGKILL };
	int r = run_program(&run, input, strlen(input), delivery->timeout_ms, ret);
	char time[TEXT_QUANTITY_SIZE];

	if (r == -ENOENT)
		return mem_printf("%s is not installed", argv->items[0]);
	if (r < 0)
		return mem_printf("%s cannot be run: %s", argv->items[0], strerror(-r));
	if (ret->timed_out)
		return mem_printf("%s did not finish within %s", argv->items[0],
				  text_format_ms(time, delivery->timeout_ms));
	return ret->exited ? NULL : mem_printf("%s was killed by signal %d",
					       argv->items[0], ret->status);
}

/* For programs that get no secret, and so may be quoted. */
static char *run_quoted(const struct delivery *delivery, const struct argv *argv, const char *input)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	char *problem = run_sender(delivery, argv, input, &result);
	const char *said = buf_str(&result.errors);

	if (problem || !result.status)
		return problem;
	return mem_printf("%s exited with status %d%s%.*s", argv->items[0], result.status,
			  *said ? ": " : "", (int)strcspn(said, "\n"), said);
}

static char *by_mail(const struct delivery *delivery)
{
	_cleanup_(freep) char *mail =
		format_mail(delivery->message, json_object_get(delivery->channel, "params"));
	_cleanup_(argv_free) struct argv argv = { 0 };

	argv_add_all(&argv, "sendmail", "-i", "-t", NULL);
	if (*param_of(delivery, "from"))
		argv_add_all(&argv, "-f", param_of(delivery, "from"), NULL);
	return run_quoted(delivery, &argv, mail);
}

static char *by_program(const struct delivery *delivery)
{
	const json_t *message = delivery->message;
	_cleanup_(freep) char *input = format_program(message, RUN_INPUT_MAX);
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct stat file;

	if (!text_valid_name(param_of(delivery, "name"), 255))
		return mem_printf("name= must be a file in %s", delivery->programs);
	argv_addf(&argv, "%s/%s", delivery->programs, param_of(delivery, "name"));
	if (stat(argv.items[0], &file) == 0 && (file.st_uid != geteuid() || (file.st_mode & 022)))
		return mem_printf("%s must be owned by root and writable only by root",
				  argv.items[0]);
	argv_add_all(&argv, field_text(message, "severity"), field_text(message, "title"),
		     field_text(message, "message"), NULL);
	return run_quoted(delivery, &argv, input);
}

/* ---- curl ---- */

/* The rest of the secret from that key's value on; "" if it has none. */
static const char *secret_from(const char *secret, const char *key)
{
	for (const char *at = secret; *at; at += strcspn(at, "\n"), at += *at != 0)
		if (strncmp(at, key, strlen(key)) == 0)
			return at + strlen(key);
	return "";
}

/* A line of curl's configuration, with the first line of the value; none if that is empty. */
static void add_option(struct buf *config, const char *name, const char *prefix, const char *value)
{
	size_t len = strcspn(value, "\r\n");

	if (!len)
		return;
	buf_printf(config, "%s = \"%s", name, prefix);
	for (size_t i = 0; i < len; i++)
		buf_printf(config, "%s%c", strchr("\"\\", value[i]) ? "\\" : "", value[i]);
	buf_append_str(config, "\"\n");
}

static bool add_signature(struct buf *config, const char *key, const char *body)
{
	_cleanup_(freep) char *signature =
		format_signature(key, strcspn(key, "\r\n"), body, (json_int_t)clock_wall_ms());

	add_option(config, "header", "X-Clusterd-Signature: ", signature ?: "");
	return signature;
}

/* The body goes by a file in memory, as stdin has the configuration. Returns a problem or NULL. */
static char *add_body(struct buf *config, const struct delivery *delivery, int file)
{
	const char *format = param_of(delivery, "format");
	const json_t *message = delivery->message;
	_cleanup_(freep) char *body = format_webhook(message, format, (json_int_t)clock_wall_ms());
	_cleanup_(freep) char *title = format_header(field_text(message, "title"), " ");
	bool is_text = strcmp(format, "text") == 0;
	const char *key = secret_from(delivery->secret, "sign=");

	if (*key && !add_signature(config, key, body))
		return mem_strdup("the message cannot be signed: GnuTLS refuses HMAC-SHA256");
	add_option(config, "header", "Content-Type: ",
		   is_text ? "text/plain; charset=utf-8" : "application/json");
	add_option(config, "header", "X-Clusterd-Id: ", field_text(message, "id"));
	if (is_text) {
		add_option(config, "header", "X-Title: ", title);
		add_option(config, "header", "X-Click: ", field_text(message, "url"));
		add_option(config, "header", "X-Priority: ",
			   field_is(message, "severity", "critical") ? "5" : "3");
	}
	buf_printf(config, "data-binary = \"@/proc/%d/fd/%d\"\n", getpid(), file);
	if (dprintf(file, "%s", body) < 0)
		return mem_printf("the message cannot be buffered in memory: %s", strerror(errno));
	return NULL;
}

/* The words of curl and of the server may quote the URL, so only their numbers are used. */
static char *curl_problem(const struct run_result *result)
{
	static const char *const reasons[256] = {
		[3] = "the URL is malformed",
		[6] = "the server name cannot be resolved",
		[7] = "cannot connect to the server",
		[35] = "the TLS handshake failed",
		[52] = "the server closed the connection without a reply",
		[60] = "the server's certificate is not trusted; specify its CA certificate with "
		       "ca=",
		[77] = "the file given in ca= cannot be read",
	};
	uint64_t code = 0;

	if (result->status)
		return mem_printf("%s (curl: %d)",
				  reasons[result->status & 255] ?: "the request failed",
				  result->status);
	if (text_parse_uint(buf_str(&result->output), 0, 999, &code) == 0 && code / 100 == 2)
		return NULL;
	return mem_printf("the server returned HTTP status %d", (int)code);
}

static char *by_curl(const struct delivery *delivery, int body)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	const char *url = secret_from(delivery->secret, "url=");
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(buf_free) struct buf config = { 0 };
	bool has_body = field_is(delivery->channel, "kind", "webhook");
	char *problem = has_body ? add_body(&config, delivery, body) : NULL;

	if (problem)
		return problem;
	add_option(&config, "url", "", *url ? url : param_of(delivery, "url"));
	add_option(&config, "cacert", "", param_of(delivery, "ca"));
	add_option(&config, "user", "", secret_from(delivery->secret, "user="));
	add_option(&config, "header", "Authorization: Bearer ",
		   secret_from(delivery->secret, "token="));
	argv_add_all(&argv, "curl", "--disable", "--silent", "--globoff", "--proto", "=http,https",
		     "--user-agent", "clusterd", "--output", "/dev/null", "--write-out",
		     "%{http_code}", "--config", "-", NULL);
	return run_sender(delivery, &argv, buf_str(&config), &result) ?: curl_problem(&result);
}

char *deliver(const struct delivery *delivery)
{
	char *problem;
	int body;

	if (field_is(delivery->channel, "kind", "mail"))
		return by_mail(delivery);
	if (field_is(delivery->channel, "kind", "program"))
		return by_program(delivery);
	body = memfd_create("body", MFD_CLOEXEC);
	problem = by_curl(delivery, body);
	close(body);
	return problem;
}
