/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/tls_policy.h"

#include <string.h>
#include <strings.h>

#include "base/cleanup.h"
#include "base/mem.h"

enum { ABORT_MS = 2000 }; /* from a look at the job until QEMU has the abort */

static const char head[] =
	"# clusterd writes this file for the QEMU of a VM that arrives by a live migration. It is\n"
	"# /etc/gnutls/config with a few more rules; see clusterd(8), CERTIFICATES.\n";

/* Two nodes with different policies must not meet at an outdated version. */
static const char without_old[] = "[overrides]\n"
				  "disabled-version = tls1.0\n"
				  "disabled-version = tls1.1\n";
static const char without_tls13[] = "disabled-version = tls1.3\n";
static const char without_aes[] = "disabled-version = tls1.2\n"
				  "tls-disabled-cipher = AES-128-GCM\n"
				  "tls-disabled-cipher = AES-256-GCM\n"
				  "tls-disabled-cipher = AES-128-CCM\n"
				  "tls-disabled-cipher = AES-128-CCM-8\n";

/* The next line without the blanks around it, for free(); NULL at the end. */
static char *next_line(const char **text)
{
	const char *line = *text + strspn(*text, " \t\r\n");
	size_t len = strcspn(line, "\r\n");

	*text = line + len;
	while (len && strchr(" \t", line[len - 1]))
		len--;
	return len ? mem_strndup(line, len) : NULL;
}

static bool line_sets(const char *line, const char *key, const char *value)
{
	if (strncasecmp(line, key, strlen(key)) != 0)
		return false;
	line += strlen(key);
	line += strspn(line, " \t=:");
	return strncasecmp(line, value, strlen(value)) == 0;
}

static bool config_sets(const char *config, const char *key, const char *value)
{
	bool found = false;
	char *line;

	while (!found && (line = next_line(&config))) {
		found = line_sets(line, key, value);
		free(line);
	}
	return found;
}

/* GnuTLS ignores a whole file for one line that is neither a section nor a setting. */
static bool is_readable(const char *line)
{
	char behind_key = line[strcspn(line, "=:;#")];

	return *line == '[' ? strchr(line, ']') != NULL : behind_key == '=' || behind_key == ':';
}

void tls_policy_make(const char *host, struct buf *out)
{
	bool lists_allowed = config_sets(host, "override-mode", "allowlist");
	bool has_tls12 = lists_allowed ? config_sets(host, "enabled-version", "tls1.2")
				       : !config_sets(host, "disabled-version", "tls1.2");
	char *line;

	buf_append_str(out, head);
	while (!lists_allowed && (line = next_line(&host))) {
		if (is_readable(line))
			buf_printf(out, "%s\n", line);
		free(line);
	}
	buf_printf(out, "%s%s", without_old, has_tls12 ? without_tls13 : without_aes);
}

bool tls_policy_limit_is_near(uint64_t sent, uint64_t speed, uint64_t pause_ms)
{
	return sent + speed / 1000 * (pause_ms + ABORT_MS) >= (uint64_t)TLS_POLICY_LIMIT_GIB << 30;
}
