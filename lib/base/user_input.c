/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/user_input.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"

enum { DIGITS_MAX = 15, UNIT_MAX = 12, MAC_DIGITS = 12 };

#define KIB (UINT64_C(1) << 10)
#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)
#define TIB (UINT64_C(1) << 40)

static const char digits[] = "0123456789";

/* ---------------------------------------------------------------- numbers with units */

/* "1.5 G": 15 tenths of a unit. */
struct quantity {
	uint64_t number, parts;
	char unit[UNIT_MAX];
};

struct unit {
	const char *name;
	uint64_t factor;
};

static bool is_bare(const char *typed)
{
	return *typed && typed[strspn(typed, digits)] == '\0' && strlen(typed) <= DIGITS_MAX;
}

static void skip_blanks(const char **at)
{
	*at += strspn(*at, " \t");
}

/*
 * A point and a comma part tenths in one country and thousands in another: with three digits
 * behind it, as in 1,500, it may be either.
 */
static bool may_part_thousands(const char *whole, size_t whole_len, size_t len)
{
	return len == 3 && !(whole_len == 1 && *whole == '0');
}

static bool quantity_read_number(const char **at, struct quantity *ret)
{
	const char *whole = *at;
	size_t len = strspn(whole, digits), more = 0;

	if (len == 0 || len > DIGITS_MAX)
		return false;
	if (whole[len] == '.' || whole[len] == ',') {
		more = strspn(whole + len + 1, digits);
		if (more == 0 || len + more > DIGITS_MAX ||
		    may_part_thousands(whole, len, more))
			return false;
	}
	*ret = (struct quantity){ .parts = 1 };
	for (size_t i = 0; i < len + (more ? more + 1 : 0); i++) {
		if (i == len)
			continue;
		ret->number = ret->number * 10 + (uint64_t)(whole[i] - '0');
		ret->parts *= i > len ? 10 : 1;
	}
	*at += len + (more ? more + 1 : 0);
	return true;
}

static bool read_quantity(const char **at, struct quantity *ret)
{
	size_t len = 0;

	skip_blanks(at);
	if (!quantity_read_number(at, ret))
		return false;
	skip_blanks(at);
	while ((*at)[len] && !strchr(" \t0123456789.,", (*at)[len]))
		len++;
	if (len == 0 || len >= UNIT_MAX)
		return false;
	memcpy(ret->unit, *at, len);
	ret->unit[len] = '\0';
	*at += len;
	skip_blanks(at);
	return true;
}

/* 0: there is no such unit, or it is too much. Rounded up to a whole one of step. */
static uint64_t quantity_in_steps(const struct quantity *quantity, const struct unit *units,
				  size_t n, uint64_t step)
{
	uint64_t value;

	for (size_t i = 0; i < n; i++) {
		if (strcasecmp(quantity->unit, units[i].name) != 0)
			continue;
		if (__builtin_mul_overflow(quantity->number, units[i].factor, &value))
			return 0;
		if (value % quantity->parts == 0)
			return value / quantity->parts;
		return (value / quantity->parts / step + 1) * step;
	}
	return 0;
}

static char *normalize_size(const char *typed)
{
	static const struct unit units[] = {
		{ "K", KIB },	{ "KB", KIB }, { "Ki", KIB }, { "KiB", KIB },
		{ "M", MIB },	{ "MB", MIB }, { "Mi", MIB }, { "MiB", MIB },
		{ "G", GIB },	{ "GB", GIB }, { "Gi", GIB }, { "GiB", GIB },
		{ "T", TIB },	{ "TB", TIB }, { "Ti", TIB }, { "TiB", TIB },
	};
	static const struct unit written[] = { { "T", TIB }, { "G", GIB }, { "M", MIB },
					       { "K", KIB } };
	struct quantity quantity;
	uint64_t bytes;

	if (!read_quantity(&typed, &quantity) || *typed)
		return NULL;
	bytes = quantity_in_steps(&quantity, units, ARRAY_SIZE(units), MIB);
	for (size_t i = 0; bytes && i < ARRAY_SIZE(written); i++)
		if (bytes % written[i].factor == 0)
			return mem_printf("%" PRIu64 "%s", bytes / written[i].factor,
					  written[i].name);
	return NULL;
}

/* One after the other: 1h30m. */
static char *normalize_time(const char *typed)
{
	enum { SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE, DAY = 24 * HOUR };
	static const struct unit units[] = {
		{ "ms", 1 },	       { "msec", 1 },	     { "msecs", 1 },
		{ "millisecond", 1 },  { "milliseconds", 1 },
		{ "s", SECOND },       { "sec", SECOND },    { "secs", SECOND },
		{ "second", SECOND },  { "seconds", SECOND },
		{ "m", MINUTE },       { "min", MINUTE },    { "mins", MINUTE },
		{ "minute", MINUTE },  { "minutes", MINUTE },
		{ "h", HOUR },	       { "hr", HOUR },	     { "hrs", HOUR },
		{ "hour", HOUR },      { "hours", HOUR },
		{ "d", DAY },	       { "day", DAY },	     { "days", DAY },
	};
	uint64_t all_ms = 0, ms;

	do {
		struct quantity quantity;

		if (!read_quantity(&typed, &quantity))
			return NULL;
		ms = quantity_in_steps(&quantity, units, ARRAY_SIZE(units), 1);
		if (!ms || __builtin_add_overflow(all_ms, ms, &all_ms))
			return NULL;
	} while (*typed);
	return all_ms % SECOND ? mem_printf("%" PRIu64 "ms", all_ms)
			       : mem_printf("%" PRIu64 "s", all_ms / SECOND);
}

/* ---------------------------------------------------------------- words */

static bool input_is_one_of(const char *typed, const char *const *words)
{
	for (; *words; words++)
		if (strcasecmp(typed, *words) == 0)
			return true;
	return false;
}

static char *normalize_yes_no(const char *typed)
{
	static const char *const yes[] = { "yes", "y", "true", "on", "1", "enabled", "enable",
					   NULL };
	static const char *const no[] = { "no", "n", "false", "off", "0", "disabled", "disable",
					  NULL };

	if (input_is_one_of(typed, yes))
		return mem_strdup("yes");
	return input_is_one_of(typed, no) ? mem_strdup("no") : NULL;
}

/* ---------------------------------------------------------------- addresses */

static bool is_ip(const char *s)
{
	return text_valid_address(s) && (strchr(s, ':') || s[strspn(s, "0123456789.")] == '\0');
}

/* The length of the network that comes with it where it was copied from: ip address show. */
static char *normalize_address(const char *typed)
{
	const char *slash = strchr(typed, '/');
	size_t len = slash ? (size_t)(slash - typed) : strlen(typed);
	_cleanup_(freep) char *address = NULL;
	uint64_t bits;
	bool bare;

	if (len > 2 && typed[0] == '[' && typed[len - 1] == ']')
		address = mem_strndup(typed + 1, len - 2);
	else
		address = mem_strndup(typed, len);
	bare = is_ip(address);
	if (slash && (!bare || text_parse_uint(slash + 1, 1, 128, &bits) < 0))
		return NULL;
	len = strlen(address);
	if (!bare && len > 1 && address[len - 1] == '.')
		address[len - 1] = '\0';
	return text_valid_address(address) ? steal_ptr(address) : NULL;
}

static char *normalize_mac(const char *typed)
{
	char hex[MAC_DIGITS + 1];
	size_t n = 0;

	/* Its own form is compared without regard to case. */
	for (; *typed; typed++) {
		if (strchr(":-.", *typed))
			continue;
		if (!strchr("0123456789abcdefABCDEF", *typed) || n == MAC_DIGITS)
			return NULL;
		hex[n++] = *typed >= 'A' && *typed <= 'F' ? (char)(*typed - 'A' + 'a') : *typed;
	}
	return n < MAC_DIGITS ? NULL
			      : mem_printf("%.2s:%.2s:%.2s:%.2s:%.2s:%.2s", hex, hex + 2, hex + 4,
					   hex + 6, hex + 8, hex + 10);
}

/* ---------------------------------------------------------------- all of them */

static bool is_good(enum input_kind kind, const char *typed)
{
	uint64_t number;
	bool yes;

	switch (kind) {
	case TYPED_SIZE:
		return text_parse_size(typed, &number) == 0;
	case TYPED_TIME:
		return text_parse_duration(typed, &number) == 0;
	case TYPED_YES_NO:
		return text_parse_bool(typed, &yes) == 0;
	case TYPED_ADDRESS:
		return text_valid_address(typed);
	case TYPED_MAC:
		return strlen(typed) == 17 && typed[2] == ':' && typed[14] == ':';
	}
	return false;
}

char *input_normalize(enum input_kind kind, const char *typed)
{
	static char *(*const normalizers[])(const char *typed) = {
		[TYPED_SIZE] = normalize_size,	[TYPED_TIME] = normalize_time,
		[TYPED_YES_NO] = normalize_yes_no,	[TYPED_ADDRESS] = normalize_address,
		[TYPED_MAC] = normalize_mac,
	};

	return is_good(kind, typed) ? NULL : normalizers[kind](typed);
}

/* ---------------------------------------------------------------- numbers of units */

static bool read_ms(const char *typed, uint64_t *ret)
{
	_cleanup_(freep) char *normalized = normalize_time(typed);

	return text_parse_duration(normalized ? normalized : typed, ret) == 0;
}

static bool read_mib(const char *typed, uint64_t *ret)
{
	_cleanup_(freep) char *normalized = normalize_size(typed);

	return text_parse_mib(normalized ? normalized : typed, ret) == 0;
}

/* "80 %", "100MB/s" without what the unit has behind its number anyway. */
static char *input_strip_suffix(const char *typed, const char *end)
{
	size_t len = strlen(typed), n = strlen(end);

	if (len > n && strcasecmp(typed + len - n, end) == 0)
		len -= n;
	while (len > 0 && typed[len - 1] == ' ')
		len--;
	return mem_strndup(typed, len);
}

bool input_is_bits(const char *unit, const char *typed)
{
	_cleanup_(freep) char *bare = input_strip_suffix(typed, "/s");
	size_t len = strlen(bare);

	return strcmp(unit, "MiB/s") == 0 && len > 0 && bare[len - 1] == 'b';
}

char *input_in_units(const char *unit, const char *typed)
{
	_cleanup_(freep) char *bare =
		input_strip_suffix(typed, strcmp(unit, "%") == 0 ? "%" : "/s");
	uint64_t number = 0;
	bool good = false;

	if (is_bare(typed) || input_is_bits(unit, typed))
		return NULL;
	if (strcmp(unit, "%") == 0)
		good = text_parse_uint(bare, 0, UINT32_MAX, &number) == 0;
	else if (strcmp(unit, "ms") == 0)
		good = read_ms(typed, &number);
	else if (strcmp(unit, "s") == 0)
		good = read_ms(typed, &number) && number % 1000 == 0;
	else if (strncmp(unit, "MiB", 3) == 0)
		good = read_mib(unit[3] ? bare : typed, &number);
	if (strcmp(unit, "s") == 0)
		number /= 1000;
	return good ? mem_printf("%" PRIu64, number) : NULL;
}

size_t input_file(char *text, size_t len)
{
	static const char mark[] = "\xef\xbb\xbf";
	size_t from = len >= 3 && memcmp(text, mark, 3) == 0 ? 3 : 0, to = 0;

	for (; from < len; from++)
		if (text[from] != '\r' || (from + 1 < len && text[from + 1] != '\n'))
			text[to++] = text[from];
	memset(text + to, 0, len - to);
	return to;
}

bool input_same_host(const char *a, const char *b)
{
	size_t a_len = strcspn(a, "."), b_len = strcspn(b, ".");

	if (a[a_len] && b[b_len])
		return strcasecmp(a, b) == 0;
	return a_len > 0 && a_len == b_len && strncasecmp(a, b, a_len) == 0;
}

/* ---------------------------------------------------------------- what cannot be mended */

static const char *explain_address(const char *typed, char room[TYPED_WHY_SIZE])
{
	const char *colon = strrchr(typed, ':');
	size_t len = colon ? (size_t)(colon - typed) : 0;
	_cleanup_(freep) char *before = mem_strndup(typed, len), *address = NULL;
	uint64_t port;

	if (strchr(typed, '%'))
		return "a link-local address (fe80, with % and an interface) works only on one "
		       "link: use another address of the machine";
	if (!colon || text_parse_uint(colon + 1, 1, UINT16_MAX, &port) < 0)
		return NULL;
	address = text_valid_address(before) ? mem_strdup(before) : normalize_address(before);
	if (!address)
		return NULL;
	snprintf(room, TYPED_WHY_SIZE, "a port is not allowed here: write %.100s", address);
	return room;
}

const char *input_explain(enum input_kind kind, const char *typed, char room[TYPED_WHY_SIZE])
{
	if (is_good(kind, typed))
		return NULL;
	if (kind == TYPED_ADDRESS)
		return explain_address(typed, room);
	if (!is_bare(typed) || (kind != TYPED_SIZE && kind != TYPED_TIME))
		return NULL;
	if (kind == TYPED_SIZE)
		snprintf(room, TYPED_WHY_SIZE,
			 "%s needs a unit: write %sK, %sM or %sG", typed, typed,
			 typed, typed);
	else
		snprintf(room, TYPED_WHY_SIZE,
			 "%s needs a unit: write %ss for seconds, %sm for minutes, %sh for hours, "
			 "%sd for days or %sms for milliseconds", typed, typed, typed, typed, typed,
			 typed);
	return room;
}
