/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests encoding numbered messages and rendering them as sentences. */
#include "messages/message.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "messages/arbiter.h"
#include "messages/audit.h"
#include "messages/backup.h"
#include "messages/carry.h"
#include "messages/cause.h"
#include "messages/cluster.h"
#include "messages/device_call.h"
#include "messages/disk_move.h"
#include "messages/fence.h"
#include "messages/guest.h"
#include "messages/half_dead.h"
#include "messages/history.h"
#include "messages/job.h"
#include "messages/judge.h"
#include "messages/keys.h"
#include "messages/load.h"
#include "messages/maintain.h"
#include "messages/shutdown.h"
#include "messages/network.h"
#include "messages/network_proof.h"
#include "messages/outside.h"
#include "messages/plan.h"
#include "messages/ports.h"
#include "messages/quorum.h"
#include "messages/retention.h"
#include "messages/site.h"
#include "messages/snapshot.h"
#include "messages/snapshot_use.h"
#include "messages/soak.h"
#include "messages/spec.h"
#include "messages/stuck.h"
#include "messages/surroundings.h"
#include "messages/survive.h"
#include "messages/access.h"
#include "messages/switch.h"
#include "messages/test_boot.h"
#include "messages/trial.h"
#include "messages/tuning.h"
#include "messages/vm.h"
#include "messages/volume.h"
#include "messages/way_on.h"
#include "messages/yield.h"
#include "messages/witness.h"
#include "tests/unit/unit.h"

/* Rows like the product's, sorted for binary search. */
static const struct {
	const char *key, *args, *format, *words;
	uint32_t number;
} rows[] = {
#define MESSAGE(name, number, key, args, released, ...)                                            \
	{ key, args, MSG_##name, "" __VA_ARGS__, number },
#include "messages/all.def"
#undef MESSAGE
};

static size_t count(const char *text, const char *what)
{
	size_t n = 0;

	for (const char *at = text; (at = strstr(at, what)); at += strlen(what))
		n++;
	return n;
}

static size_t words_in(const char *text)
{
	return *text ? count(text, " ") + 1 : 0;
}

/* Each name in {} is one of the row's. */
static void check_names(const char *args, const char *words)
{
	for (const char *at = words; (at = strchr(at, '{')); at++) {
		size_t size = strcspn(at + 1, ":?}"), found = 0;

		for (const char *name = args; *name; name += strcspn(name, " ")) {
			name += *name == ' ';
			found += strcspn(name, " ") == size && memcmp(name, at + 1, size) == 0;
		}
		if (!found)
			CU_FAIL(words);
	}
}

static void test_rows(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		size_t args = count(rows[i].format, MESSAGE_END_ARG);

		if ((i && rows[i].number <= rows[i - 1].number) || args >= MESSAGE_ARGS_MAX ||
		    words_in(rows[i].args) != args || count(rows[i].format, MESSAGE_END) != 1)
			CU_FAIL(rows[i].key);
		check_names(rows[i].args, rows[i].words);
		for (size_t k = 0; k < i; k++)
			if (strcmp(rows[i].key, rows[k].key) == 0)
				CU_FAIL(rows[i].key);
	}
}

/* "noun.what-happened". The keys in capitals were released that way, and so they stay. */
static bool is_well_formed(const char *key)
{
	static const char *const in_capitals[] = {
		"OUTAGE.measure-nfs", "OUTAGE.measure-start", "STRANDED.not-off", "STRANDED.place",
		"STRANDED.runs-on", "STRANDED.unheard", "SURVIVES.domain-waits",
		"SURVIVES.links-unknown", "SURVIVES.no-majority", "WITNESS.disarmed",
		"WITNESS.is-chosen", "WITNESS.no-lun", "WITNESS.spares",
	};
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789-";
	size_t noun = strspn(key, letters);

	for (size_t i = 0; i < ARRAY_SIZE(in_capitals); i++)
		if (strcmp(key, in_capitals[i]) == 0)
			return true;
	return noun && key[noun] == '.' && key[noun + 1] &&
	       !key[noun + 1 + strspn(key + noun + 1, letters)];
}

static void test_form_of_keys(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (!is_well_formed(rows[i].key))
			CU_assertImplementation(false, __LINE__, rows[i].key, __FILE__, "", false);
	CU_ASSERT_FALSE(is_well_formed("WITNESS.new"));
	CU_ASSERT_FALSE(is_well_formed("witness.New"));
	CU_ASSERT_FALSE(is_well_formed("witness.new_one"));
	CU_ASSERT_FALSE(is_well_formed("witness"));
}

/* Records hold the numbers, and users' programs the keys. Both lists are sorted by number. */
static void test_released_keys(void)
{
	const char *srcdir = getenv("srcdir");
	_cleanup_(freep) char *path =
		mem_printf("%s/tests/unit/data/released/keys.txt", srcdir ? srcdir : ".");
	FILE *file = fopen(path, "re");
	size_t at = 0, released = 0;
	char line[200], *key;

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	for (; fgets(line, sizeof(line), file); released++) {
		unsigned long number = strtoul(line, &key, 10);

		line[strcspn(line, "\n")] = '\0';
		while (at + 1 < ARRAY_SIZE(rows) && rows[at].number < number)
			at++;
		if (rows[at].number != number || strcmp(rows[at].key, key + 1) != 0)
			CU_assertImplementation(false, __LINE__, line, __FILE__, "", false);
	}
	fclose(file);
	CU_ASSERT(released >= 2074);
}

static const char *packed(const char *text, struct buf *out)
{
	buf_truncate(out, 0);
	message_pack(text, out);
	return buf_str(out);
}

static const char *released(const char *text, struct buf *out)
{
	buf_truncate(out, 0);
	message_released(text, out);
	return buf_str(out);
}

static const char *words(const char *text, struct buf *out)
{
	buf_truncate(out, 0);
	message_words(text, out);
	return buf_str(out);
}

static void test_sentence(void)
{
	static const char sentence[] = "there is no VM 'a b' in this cluster; clusterctl vm list "
				       "shows all";
	_cleanup_(buf_free) struct buf one = { 0 }, other = { 0 };
	struct message message;
	char text[400];

	snprintf(text, sizeof(text), MSG_VM_NO_SUCH, "a b");
	CU_ASSERT_STRING_EQUAL(released(text, &one), sentence);
	CU_ASSERT_PTR_NULL(strstr(packed(text, &one), "there"));
	CU_ASSERT_STRING_EQUAL(released(buf_str(&one), &other), sentence);
	CU_ASSERT_STRING_EQUAL(words(buf_str(&one), &other),
			       "there is no VM 'a b' in this cluster; see clusterctl vm list");
	CU_ASSERT_TRUE(message_read(buf_str(&one), &message));
	CU_ASSERT_STRING_EQUAL(message.key, "vm.no-such");
	CU_ASSERT_EQUAL_FATAL(message.args_n, 1);
	CU_ASSERT_STRING_EQUAL(message.args[0].name, "vm");
	CU_ASSERT_EQUAL(message.args[0].size, 3);
	/* By what is on record at either level. */
	CU_ASSERT_TRUE(message_is(buf_str(&one), MSG_VM_NO_SUCH));
	CU_ASSERT_TRUE(message_is(sentence, MSG_VM_NO_SUCH));
	CU_ASSERT_FALSE(message_is(sentence, MSG_VM_OPERATION_REPLACED));
	CU_ASSERT_FALSE(message_is(buf_str(&one), MSG_VM_OPERATION_REPLACED));
	CU_ASSERT_TRUE(message_is("another request took its place", MSG_VM_OPERATION_REPLACED));
	CU_ASSERT_TRUE(message_is("n1 has been 90 % busy for 5 min, and is 60 % without it",
				  MSG_BALANCE_BUSY));
	CU_ASSERT_FALSE(
		message_is("another request took its place too", MSG_VM_OPERATION_REPLACED));
}

/* One as another's argument, in text of its own, and cut anywhere. */
static void test_nested(void)
{
	_cleanup_(buf_free) struct buf one = { 0 }, other = { 0 };
	char inner[200], text[400], cut[400];

	snprintf(inner, sizeof(inner), MSG_VM_OPERATION_REPLACED);
	snprintf(text, sizeof(text), MSG_VM_NO_SUCH, inner);
	CU_ASSERT_STRING_EQUAL(words(packed(text, &one), &other),
			       "there is no VM 'replaced by another request' in this cluster; "
			       "see clusterctl vm list");
	CU_ASSERT_STRING_EQUAL(released(buf_str(&one), &other),
			       "there is no VM 'another request took its place' in this cluster; "
			       "clusterctl vm list shows all");
	for (size_t i = 0; i <= strlen(text); i++) {
		snprintf(cut, sizeof(cut), "%.*s", (int)i, text);
		CU_ASSERT_PTR_NULL(strstr(released(cut, &one), MESSAGE_BEGIN));
		CU_ASSERT_PTR_NULL(strstr(words(packed(cut, &one), &other), MESSAGE_BEGIN));
	}
	snprintf(cut, sizeof(cut), "n1: %s; n2: %s", inner, "it is off");
	CU_ASSERT_STRING_EQUAL(words(packed(cut, &one), &other),
			       "n1: replaced by another request; n2: it is off");
}

/* Cut by its words, as text without marks would be; and read as the first release has stored it. */
static void test_cut(void)
{
	static const char sentence[] = "there is no VM 'a b' in this cluster; clusterctl vm list "
				       "shows all";
	_cleanup_(buf_free) struct buf one = { 0 }, other = { 0 };
	char text[400];

	snprintf(text, sizeof(text), MSG_VM_NO_SUCH, "a b");
	for (size_t i = 0; i <= strlen(sentence) + 1; i++) {
		_cleanup_(freep) char *cut = message_cut(text, i);

		CU_ASSERT_TRUE(strncmp(released(cut, &one), sentence, i) == 0);
		CU_ASSERT_TRUE(one.len <= i);
		CU_ASSERT_EQUAL(count(cut, MESSAGE_TEXT), count(cut, MESSAGE_END_ARG));
	}
	buf_truncate(&one, 0);
	CU_ASSERT_TRUE(message_restore(sentence, MSG_VM_NO_SUCH, &one));
	CU_ASSERT_STRING_EQUAL(buf_str(&one), text);
	CU_ASSERT_FALSE(message_restore(sentence, MSG_VM_OPERATION_REPLACED, &other));
	CU_ASSERT_EQUAL(other.len, 0);
}

static void test_foreign(void)
{
	_cleanup_(buf_free) struct buf one = { 0 };
	char text[] = "a " MESSAGE_BEGIN "2002=" MESSAGE_TEXT "x" MESSAGE_END_ARG MESSAGE_END;

	message_clean(text);
	CU_ASSERT_FALSE(message_any(text, strlen(text)));
	CU_ASSERT_STRING_EQUAL(words("100% {vm} it's", &one), "100% {vm} it's");
	CU_ASSERT_STRING_EQUAL(words(MESSAGE_BEGIN "999999=" MESSAGE_TEXT "web1" MESSAGE_END_ARG
						   MESSAGE_END, &one),
			       "message 999999 of a later version: web1");
}

/* A text cut within a message's number says nothing; nor does an invalid number. */
static void test_broken(void)
{
	_cleanup_(buf_free) struct buf one = { 0 }, deep = { 0 };

	CU_ASSERT_STRING_EQUAL(released("n1: " MESSAGE_BEGIN "20", &one), "n1: ");
	CU_ASSERT_STRING_EQUAL(words("n1: " MESSAGE_BEGIN "20", &one), "n1: ");
	CU_ASSERT_STRING_EQUAL(packed("n1: " MESSAGE_BEGIN, &one), "n1: ");
	CU_ASSERT_STRING_EQUAL(words(MESSAGE_BEGIN "\xc3\xa9 " MESSAGE_END "x", &one),
			       "\xc3\xa9 x");
	CU_ASSERT_TRUE(message_has_marks("a " MESSAGE_END_ARG, 5));
	CU_ASSERT_FALSE(message_has_marks("a \xef\xb7\x8f\xef", 6));
	/* As long as a definition may be. */
	for (size_t i = 0; i < 8000; i++)
		buf_append_str(&deep, MESSAGE_BEGIN "1:" "\xc3\xa9");
	packed(buf_str(&deep), &one);
	CU_ASSERT_EQUAL(one.len, 16000);
	CU_ASSERT_FALSE(message_has_marks(buf_str(&one), one.len));
}

UNIT_MAIN("messages/message", { "rows", test_rows }, { "sentence", test_sentence },
	  { "nested", test_nested }, { "cut", test_cut }, { "foreign", test_foreign },
	  { "broken", test_broken }, { "form of keys", test_form_of_keys },
	  { "released keys", test_released_keys })
