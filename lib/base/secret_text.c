/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/secret_text.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>
#include <strings.h>

#include "base/cleanup.h"
#include "base/secret_name.h"

enum {
	RANDOM_MIN = 40,	/* characters; a WWID has 33 and a uuid 32 */
	TOKEN_DIGITS_MAX = 6,	/* of the time of Corosync's token */
	KEY_LINES_MAX = 200,	/* of a private key whose end is missing */
};

/* Offsets from the current place in a line. */
struct secret {
	size_t begin, end;
	bool is_open;		/* it takes the rest of the line, and may go on below */
};

static struct secret rest_from(const char *at, size_t begin)
{
	return (struct secret){ begin, strlen(at), true };
}

static bool is_name_character(char c)
{
	return isalnum((unsigned char)c) || c == '_' || c == '-' || c == '.';
}

static bool has_prefix(const char *at, const char *prefix)
{
	return strncasecmp(at, prefix, strlen(prefix)) == 0;
}

static bool find_by_marker(const char *at, struct secret *ret)
{
	static const char *const markers[] = {
		"#cloud-config", "-fw_cfg ", "-smbios ", "-append ", "-object secret",
		"\"qom-type\":\"secret\"", "<cmdline", "<entry", "<cookie", "<qemu:", "<init",
		"netroot=", "authorization:", "bearer ", "$6$", "$y$", "notes=",
	};

	for (size_t i = 0; i < ARRAY_SIZE(markers); i++)
		if (*at == markers[i][0] || tolower((unsigned char)*at) == markers[i][0])
			if (has_prefix(at, markers[i])) {
				*ret = rest_from(at, strlen(markers[i]));
				return true;
			}
	return false;
}

/* The path of a web address is often its only protection, and so can be its host. */
static bool find_in_url(const char *at, size_t name_len, struct secret *ret)
{
	size_t begin = name_len + strlen("://"), end;

	if (!has_prefix(at + name_len, "://"))
		return false;
	end = begin + strcspn(at + begin, " \t");
	if (has_prefix(at, "http")) {
		while (end > begin && strchr("\"'),;", at[end - 1]))
			end--;
	} else {
		while (end > begin && at[end] != '@')
			end--;
	}
	*ret = (struct secret){ begin, end, false };
	return end > begin;
}

static bool is_secret_name(const char *name, size_t len)
{
	size_t last = len;

	while (last > 0 && name[last - 1] != '.')
		last--;
	while (last < len && name[last] == '-')
		last++;
	return secret_name(name + last, len - last);
}

static bool is_token_time(const char *name, size_t len, const char *value)
{
	size_t digits = strspn(value, "0123456789");

	for (size_t i = 0; i < len; i++)
		if (has_prefix(name + i, "token"))
			return digits > 0 && digits <= TOKEN_DIGITS_MAX &&
			       (!value[digits] || strchr(" ,)", value[digits]));
	return false;
}

/* name=value, name: value, "name":"value" also within a quoted text, and --name value. */
static bool find_value(const char *at, size_t name_len, struct secret *ret)
{
	size_t begin = name_len + strspn(at + name_len, "\\\"' \t"), end;
	bool is_option = has_prefix(at, "--") && at[name_len] == ' ';

	if (at[begin] == '=' || at[begin] == ':')
		begin += 1 + strspn(at + begin + 1, " \t");
	else if (is_option && !has_prefix(at, "--ask-") && !has_prefix(at, "--secret-stdin"))
		begin = name_len + 1;
	else
		return false;
	if (!is_secret_name(at, name_len) || is_token_time(at, name_len, at + begin))
		return false;
	*ret = rest_from(at, begin);
	if (at[begin] != '"' && at[begin] != '\'')
		return true;
	for (end = begin + 1; at[end] && at[end] != at[begin]; end++)
		if (at[end] == '\\' && at[end + 1])
			end++;
	/* A quote that the writer has not escaped is followed by more of the secret. */
	if (at[end] && (!at[end + 1] || strchr(" ,/>}", at[end + 1])))
		*ret = (struct secret){ begin + 1, end, false };
	return true;
}

/* Hex, base32 or base64. A path has the characters of base64, but rarely all kinds of them. */
static bool find_random(const char *at, bool is_path, struct secret *ret)
{
	bool has_upper = false, has_lower = false, has_digit = false;
	size_t plain = 0, len = 0;

	while (isalnum((unsigned char)at[plain]))
		plain++;
	for (; !is_path && (isalnum((unsigned char)at[len]) || at[len] == '+' || at[len] == '/');
	     len++) {
		has_upper = has_upper || isupper((unsigned char)at[len]);
		has_lower = has_lower || islower((unsigned char)at[len]);
		has_digit = has_digit || isdigit((unsigned char)at[len]);
	}
	*ret = (struct secret){ 0, has_upper && has_lower && has_digit ? len : plain, false };
	return ret->end >= RANDOM_MIN;
}

/* before: the character before this place; a blank at the beginning of the line. */
static bool find_secret(const char *at, char before, struct secret *ret)
{
	size_t name_len = 0;

	if (find_by_marker(at, ret))
		return true;
	if (isalnum((unsigned char)*at) && !isalnum((unsigned char)before) &&
	    find_random(at, before == '/' || before == '+', ret))
		return true;
	if (is_name_character(before))
		return false;
	while (is_name_character(at[name_len]))
		name_len++;
	/* A file's name is followed by an error, as in "/etc/clusterd/secret.key: No such file". */
	if (name_len == 0 || (before == '/' && at[name_len] == ':' && at[name_len + 1] == ' '))
		return false;
	return find_in_url(at, name_len, ret) || find_value(at, name_len, ret);
}

/* True: a secret may go on in the next line. */
static bool clean_line(const char *line, struct buf *out)
{
	struct secret secret;

	for (const char *at = line; *at;) {
		if (!find_secret(at, at == line ? ' ' : at[-1], &secret)) {
			buf_append_byte(out, (uint8_t)*at++);
			continue;
		}
		buf_append(out, at, secret.begin);
		buf_append_str(out, SECRET_TEXT_MARK);
		if (secret.is_open)
			return true;
		at += secret.end;
	}
	return false;
}

static void take_line(const char *text, size_t len, struct buf *line)
{
	buf_reset(line);
	buf_append(line, text, len);
	for (size_t i = 0; i < len; i++)
		if ((line->data[i] < ' ' && line->data[i] != '\t') || line->data[i] == 0x7f)
			line->data[i] = '?';
}

void secret_text_remove(const char *text, size_t len, struct buf *out)
{
	_cleanup_(buf_free) struct buf copy = { 0 };
	size_t key_lines = 0;
	bool is_open = false;

	for (size_t at = 0, end; at < len; at = end + 1) {
		const char *found = memchr(text + at, '\n', len - at), *line, *key;

		end = found ? (size_t)(found - text) : len;
		take_line(text + at, end - at, &copy);
		line = buf_str(&copy);
		if (key_lines > 0) {
			key_lines = strstr(line, "-----END") ? 0 : key_lines - 1;
			continue;
		}
		if (is_open && (*line == ' ' || *line == '\t' || !*line))
			continue;
		key = strstr(line, "PRIVATE KEY-----") ? strstr(line, "-----BEGIN") : NULL;
		if (key) {
			key_lines = strstr(key, "-----END") ? 0 : KEY_LINES_MAX;
			buf_truncate(&copy, (size_t)(key - line));
			buf_append_str(&copy, SECRET_TEXT_MARK);
		}
		is_open = clean_line(buf_str(&copy), out);
		if (found)
			buf_append_byte(out, '\n');
	}
}

void secret_text_remove_value(const char *text, struct buf *out)
{
	const char *data = strstr(text, "#cloud-config");

	secret_text_remove(text, data ? (size_t)(data - text) + strlen("#cloud-config")
				      : strlen(text), out);
}
