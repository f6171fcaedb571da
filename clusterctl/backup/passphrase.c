/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/passphrase.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "clusterctl/client/secret_input.h"

static bool passphrase_refuse(const char *why, struct ctl_error *ret_error)
{
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid", "cannot get the passphrase: %s", why);
	return false;
}

/* The lines end with a line feed, and have the form KEY=VALUE. */
static void take_value(const struct buf *lines, struct buf *ret)
{
	const char *value = strchr(buf_str(lines), '=') + 1;

	buf_append(ret, value, strcspn(value, "\n"));
}

static bool passphrase_read(struct buf *ret, struct ctl_error *ret_error)
{
	static const char key[] = "passphrase=";
	_cleanup_(secret_wipe) struct buf lines = { 0 };
	unsigned line;

	if (secret_read(STDIN_FILENO, &lines, &line) < 0 ||
	    strncmp(buf_str(&lines), key, strlen(key)) != 0 ||
	    strchr(buf_str(&lines), '\n')[1] != '\0')
		return passphrase_refuse("stdin must contain one line of UTF-8 text in the form "
					 "passphrase=…",
					 ret_error);
	take_value(&lines, ret);
	return true;
}

static bool passphrase_ask(const char *question, struct buf *ret, struct ctl_error *ret_error)
{
	_cleanup_(secret_wipe) struct buf lines = { 0 };
	int r = secret_ask(question, &lines);

	if (r < 0)
		return passphrase_refuse(r == -ENOTTY ? "there is no terminal to prompt on; use "
							"--secret-stdin"
					 : r == -ENODATA ? "nothing was typed"
							 : strerror(-r),
					 ret_error);
	take_value(&lines, ret);
	return true;
}

bool passphrase_get(const struct cli_call *call, struct buf *ret, struct ctl_error *ret_error)
{
	return cli_has(call, "secret-stdin") ? passphrase_read(ret, ret_error)
					     : passphrase_ask("Passphrase: ", ret, ret_error);
}

static size_t count_characters(const struct buf *utf8)
{
	size_t n = 0;

	for (size_t i = 0; i < utf8->len; i++)
		n += (utf8->data[i] & 0xc0) != 0x80;
	return n;
}

bool passphrase_get_new(const struct cli_call *call, struct buf *ret, struct ctl_error *ret_error)
{
	_cleanup_(secret_wipe) struct buf again = { 0 };

	if (!passphrase_get(call, ret, ret_error))
		return false;
	if (count_characters(ret) < PASSPHRASE_MIN) {
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "the passphrase is too short: use at least %d "
					    "characters, for example five words",
					    PASSPHRASE_MIN);
		return false;
	}
	if (cli_has(call, "secret-stdin"))
		return true;
	return passphrase_ask("Repeat the passphrase: ", &again, ret_error) &&
	       (strcmp(buf_str(ret), buf_str(&again)) == 0 ||
		passphrase_refuse("the two entries do not match", ret_error));
}
