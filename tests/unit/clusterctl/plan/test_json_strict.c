/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/plan/json_strict.h"

#include <inttypes.h>
#include <string.h>

#include "tests/unit/unit.h"
#include "wire/utf8.h"

static json_t *parse(const char *text)
{
	json_t *json = json_loads(text, 0, NULL);

	CU_ASSERT_PTR_NOT_NULL_FATAL(json);
	return json;
}

static void test_numbers(void)
{
	json_t *json = parse("{\"a\": 5, \"b\": null, \"c\": 2.5, \"d\": 0.0006, \"e\": 7}");
	struct json_strict strict = { 0 };

	CU_ASSERT_EQUAL(json_strict_number(&strict, json, "a", 1, 5, 9), 5);
	CU_ASSERT_EQUAL(json_strict_number(&strict, json, "b", 1, 5, 9), 9);
	CU_ASSERT_EQUAL(json_strict_number(&strict, json, "x", 1, 5, 9), 9);
	CU_ASSERT_EQUAL(json_strict_thousandths(&strict, json, "a", 5, 9), 5000);
	CU_ASSERT_EQUAL(json_strict_thousandths(&strict, json, "c", 5, 9), 2500);
	CU_ASSERT_EQUAL(json_strict_thousandths(&strict, json, "d", 5, 9), 1);
	CU_ASSERT_STRING_EQUAL(strict.why, "");
	CU_ASSERT_EQUAL(json_strict_number(&strict, json, "e", 1, 5, 9), 9);
	CU_ASSERT_STRING_EQUAL(strict.why, "e must be a whole number from 1 to 5, not 7");
	json_decref(json);
}

/* What comes after a fault is as if it were missing, and does not change the sentence. */
static void test_first_fault(void)
{
	json_t *json = parse("{\"a\": 5, \"b\": \"x\", \"c\": true, \"d\": [\"y\"]}");
	struct json_strict strict = { .at = "vms[3] (web1)" };

	json_strict_fault(&strict, "%s is wrong", "it");
	json_strict_fault(&strict, "that, too");
	CU_ASSERT_EQUAL(json_strict_number(&strict, json, "a", 1, 5, 9), 9);
	CU_ASSERT_PTR_NULL(json_strict_text(&strict, json, "b"));
	CU_ASSERT_FALSE(json_strict_true(&strict, json, "c", false));
	CU_ASSERT_PTR_NULL(json_strict_texts(&strict, json, "d", 5));
	CU_ASSERT_STRING_EQUAL(strict.why, "vms[3] (web1): it is wrong");
	json_decref(json);
}

static void test_masks(void)
{
	static const struct {
		const char *json;
		uint64_t mask;
		bool good;
	} cases[] = {
		{ "{}", 0, true },
		{ "{\"m\": 31}", 31, true },
		{ "{\"m\": 9223372036854775807}", INT64_MAX, true },
		{ "{\"m\": \"0x1F\"}", 31, true },
		{ "{\"m\": \"0xffffffffffffffff\"}", UINT64_MAX, true },
		{ "{\"m\": \"0x10000000000000000\"}", 0, false },
		{ "{\"m\": \"0x\"}", 0, false },
		{ "{\"m\": \"0x-1\"}", 0, false },
		{ "{\"m\": \"0x1 \"}", 0, false },
		{ "{\"m\": \"31\"}", 0, false },
		{ "{\"m\": \"\"}", 0, false },
		{ "{\"m\": -1}", 0, false },
		{ "{\"m\": 1.0}", 0, false },
		{ "{\"m\": [1]}", 0, false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		json_t *json = parse(cases[i].json);
		struct json_strict strict = { 0 };

		CU_ASSERT_EQUAL(json_strict_mask(&strict, json, "m"), cases[i].mask);
		CU_ASSERT_EQUAL(!*strict.why, cases[i].good);
		json_decref(json);
	}
}

static void test_texts(void)
{
	static const char *const words[] = { "move", "stop" };
	json_t *json = parse("{\"a\": \"h\\u00e9\", \"b\": [\"x\", \"\"], \"c\": \"stop\","
			     " \"d\": [1, 2, 3]}");
	struct json_strict one = { 0 }, two = { 0 };

	CU_ASSERT_STRING_EQUAL(json_strict_text(&one, json, "a"), "h\xc3\xa9");
	CU_ASSERT_EQUAL(json_strict_word(&one, json, "c", words, 2, 5), 1);
	CU_ASSERT_EQUAL(json_strict_word(&one, json, "x", words, 2, 5), 5);
	CU_ASSERT_PTR_NULL(json_strict_texts(&one, json, "b", 5));
	CU_ASSERT_STRING_EQUAL(one.why,
			       "b: \"\" is not a string of 1 to 255 bytes without control "
			       "characters");
	CU_ASSERT_PTR_NULL(json_strict_array(&two, json, "d", 2));
	CU_ASSERT_STRING_EQUAL(two.why, "d has 3 elements, but the maximum is 2");
	json_decref(json);
}

/* What is repeated from the document is cut between characters, and drives no terminal. */
static void test_clean(void)
{
	struct json_strict strict = { 0 };

	snprintf(strict.at, sizeof(strict.at), "%.9s", "h\xc3\xa9h\xc3\xa9h\xc3\xa9\x1b\n");
	for (int i = 0; i < 3; i++)
		json_strict_fault(&strict, "%0*d\x1b[2J%.2s", STRICT_TEXT_SIZE - 20, i,
				  "h\xc3\xa9");
	CU_ASSERT_TRUE(wire_text_ok(strict.why, strlen(strict.why), false));
}

UNIT_MAIN("clusterctl/plan/json_strict", { "numbers", test_numbers },
	  { "first-fault", test_first_fault }, { "masks", test_masks }, { "texts", test_texts },
	  { "clean", test_clean })
