/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The forms of a message, and their way to scripts that stand in for sendmail and curl. */
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/notify/deliver.h"
#include "agents/notify/format.h"
#include "agents/notify/item_facts.h"
#include "agents/notify/message.h"
#include "api/json_field.h"
#include "process/run.h"
#include "tests/unit/frontends/metrics/quoted_json.h"
#include "tests/unit/unit.h"

#define PROGRAM "{'kind':'program','params':{'name':'sms'}}"
#define WEBHOOK "{'kind':'webhook'}"

static json_t *message_with(const char *what, const char *text, int items_n)
{
	json_auto_t *outbox = quoted_json("{'cluster':'c','uuid':'u'}");
	json_auto_t *notice = quoted_json("{'number':7,'items':[]}");

	while (items_n--)
		json_array_append_new(json_object_get(notice, "items"),
				      message_item(what, "k", true, text, 3600000));
	return message_of_notice(outbox, notice);
}

static bool form_has(const char *format, const char *what, const char *text, const char *part)
{
	json_auto_t *message = message_with(what, text, 1);
	_cleanup_(freep) char *form =
		format ? format_webhook(message, format, 3600000) : format_mail(message, NULL);

	return strstr(form, part) != NULL;
}

static void test_text_stays_text(void)
{
	CU_ASSERT(form_has(NULL, "begins", "a\rb\nBcc: x", "Subject: [c] CRITICAL: a b\nDate: "));
	CU_ASSERT(form_has(NULL, "begins", "=?x", "=20=3D=3Fx?=\nDate: "));
	CU_ASSERT(form_has(NULL, "ends", "ä=", "\n\nRESOLVED: =C3=A4=3D\n"));
	CU_ASSERT(form_has(NULL, "ends", "ääääääääääää", "=A4?=\n =?UTF-8?Q?=C3"));
	CU_ASSERT(form_has(NULL, "ends", "", "Message-ID: <u.7@"));
	CU_ASSERT(form_has("slack", "begins", "<!channel> &", "&lt;!channel&gt; &amp;"));
	CU_ASSERT(form_has("json", "begins", "\"\xff", "\"text\":\"\\\" \""));
}

static void test_alerts(void)
{
	CU_ASSERT(form_has("alertmanager", "begins", "", "\"endsAt\":\"1979-"));
	CU_ASSERT(form_has("alertmanager", "ends", "", "59:00Z\",\"endsAt\":\"1970-01-01T00:59"));
	CU_ASSERT(form_has("alertmanager", "worsens", "", "\"severity\":\"warning\""));
}

static void test_largest(void)
{
	char quotes[2000] = "";
	json_auto_t *message = message_with("changes", memset(quotes, '"', 1999), 16);
	_cleanup_(freep) char *json = format_webhook(message, "json", 0);
	_cleanup_(freep) char *text = format_webhook(message, "text", 0);

	CU_ASSERT(strlen(json) < RUN_INPUT_MAX - 4000 && strlen(text) < 4096);
}

static void test_signature(void)
{
	_cleanup_(freep) char *signature = format_signature("key\nurl=", 3, "{}", 5999);

	/* printf 5.{} | openssl sha256 -hmac key */
	CU_ASSERT_STRING_EQUAL(signature, "t=5,sha256="
			       "9be615aec64f0d044b5ad6854ab1d893ec88617fb728d2149dcd3a3428e8c45d");
}

static void test_links(void)
{
	static const struct {
		const char *web, *key, *url;
	} cases[] = {
		{ "", "node n3", "https://n1:9090/clusterd#/nodes/n3" },
		{ "https://h/clusterd/", "incident 4", "https://h/clusterd#/incidents" },
		{ "https://clusterd", "vms-down", "https://clusterd/clusterd#/vms" },
		{ "https://h", "volume <b>", "https://h/clusterd#/volumes" },
		{ "https://h", "channel ops", "https://h/clusterd#/" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		json_auto_t *outbox = json_pack("{ss ss}", "node", "n1", "web", cases[i].web);
		json_auto_t *message = message_of_node(outbox, "x", 0,
			message_item("begins", cases[i].key, true, "", 0));

		CU_ASSERT_STRING_EQUAL(field_text(message, "url"), cases[i].url);
	}
}

static void test_incident_link(void)
{
	json_auto_t *outbox = json_pack("{ss}", "node", "n1"), *message = NULL;
	json_t *item = message_item("failover", "incident 4", false, "n3 died", 0);
	_cleanup_(freep) char *mail = NULL;

	json_object_set_new(item, "incident", json_integer(4));
	message = message_of_node(outbox, "x", 0, item);
	mail = format_mail(message, NULL);
	CU_ASSERT_STRING_EQUAL(field_text(message, "url"), "https://n1:9090/clusterd#/incidents/4");
	CU_ASSERT_PTR_NOT_NULL(strstr(mail, "incident 4: https://n1:9090/clusterd#/incidents/4\n"));
}

static void test_many_subjects(void)
{
	char quotes[2000] = "";
	json_auto_t *told = message_item("begins", "vms-down", true, memset(quotes, '"', 1999), 0);
	json_auto_t *details = quoted_json("{'count':4000,'subjects':[]}");
	json_auto_t *notice = quoted_json("{'items':[]}"), *message = NULL;
	_cleanup_(freep) char *input = NULL;

	for (int i = 0; i < 4000; i++)
		json_array_append_new(json_object_get(details, "subjects"), json_sprintf("v%d", i));
	item_facts_store(told, details, "subjects");
	CU_ASSERT(strlen(field_text(told, "details")) <= 1000);
	for (int i = 0; i < 16; i++)
		json_array_append(json_object_get(notice, "items"), told);
	message = message_of_notice(NULL, notice);
	input = format_program(message, RUN_INPUT_MAX);
	CU_ASSERT(strlen(input) <= RUN_INPUT_MAX);
	CU_ASSERT_PTR_NOT_NULL(strstr(input, "\"args\":{\"count\":4000,\"subjects\":[\"v0\","));
}

/* Whether the problem ends so; "delivered" stands for none. Only the script is in PATH. */
static bool fares(const char *channel_text, const char *name, mode_t mode, const char *script,
		  const char *end)
{
	json_auto_t *channel = quoted_json(channel_text), *message = message_with("ends", "$x", 1);
	char dir[] = "/tmp/notify.XXXXXX";
	_cleanup_(freep) char *path = mem_printf("%s/%s", mkdtemp(dir), name), *problem = NULL;
	FILE *file = fopen(path, "we");
	const char *found;

	fprintf(file, "#!/bin/sh\n%s\n", script);
	fclose(file);
	chmod(path, mode);
	setenv("PATH", dir, true);
	problem = deliver(&(struct delivery){ channel, "token=s\"3\nurl=http://s3.invalid/\n",
					      message, dir, strstr(script, "sleep") ? 50 : 60000 });
	unlink(path);
	rmdir(dir);
	found = strstr(problem ?: "delivered", end);
	return found && !found[strlen(end)] && !strstr(problem ?: "", "s3.invalid");
}

static void test_programs(void)
{
	CU_ASSERT(fares(PROGRAM, "sms", 0700, "grep -q u.7 && [ \"$2\" = '[c] RESOLVED: $x' ]",
			"delivered"));
	CU_ASSERT(fares(PROGRAM, "sms", 0700, "echo no modem >&2; exit 3",
			"with status 3: no modem"));
	CU_ASSERT(fares(PROGRAM, "sms", 0700, "sleep 100", "within 50 ms"));
	CU_ASSERT(fares(PROGRAM, "sms", 0770, "", "only by root"));
	CU_ASSERT(fares("{'kind':'mail'}", "other", 0700, "", "sendmail is not installed"));
}

static void test_background(void)
{
	int status = 0;

	prctl(PR_SET_CHILD_SUBREAPER, 1);
	CU_ASSERT(fares("{'kind':'mail'}", "sendmail", 0700,
			"(while [ -e $0 ]; do :; done; exit 7) &", "delivered"));
	CU_ASSERT(wait(&status) > 0 && WIFEXITED(status) && WEXITSTATUS(status) == 7);
}

static void test_secrets(void)
{
	CU_ASSERT(fares(WEBHOOK, "curl", 0700, "echo $* $(env) | grep -q 's3\\.\\|Bear' && exit 1\n"
			"grep -qF 'Bearer s\\\"3\"' && printf 204", "delivered"));
	CU_ASSERT(fares(WEBHOOK, "curl", 0700, "grep url >&2; exit 6",
			"cannot be resolved (curl: 6)"));
	CU_ASSERT(fares(WEBHOOK, "curl", 0700, "printf 302", "status 302"));
}

UNIT_MAIN("agents/notify/deliver", { "text stays text", test_text_stays_text },
	  { "alerts", test_alerts }, { "the largest message", test_largest },
	  { "signature", test_signature }, { "links", test_links },
	  { "many subjects", test_many_subjects },
	  { "programs", test_programs }, { "secrets", test_secrets },
	  { "a mailer goes on in the background", test_background },
	  { "the link to an incident", test_incident_link })
