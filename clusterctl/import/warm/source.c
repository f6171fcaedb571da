/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/warm/source.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

/* ssh must not take it for an option, and may give it to a shell (ProxyCommand). */
static bool source_is_plain(const char *word, const char *others)
{
	if (!*word || *word == '-')
		return false;
	for (; *word; word++)
		if (!isalnum((unsigned char)*word) && !strchr(others, *word))
			return false;
	return true;
}

/* [USER@]HOST[:PORT], where an IPv6 address has brackets. */
static bool source_read_login(char *login, struct warm_source *source)
{
	char *at = strrchr(login, '@'), *host = at ? at + 1 : login;
	char *end = *host == '[' ? strchr(++host, ']') : host + strcspn(host, ":");
	uint64_t port;

	if (!end)
		return false;
	if (at)
		source->user = mem_strndup(login, (size_t)(at - login));
	source->host = mem_strndup(host, (size_t)(end - host));
	end += *end == ']';
	if (*end && (*end != ':' || text_parse_uint(end + 1, 1, 65535, &port) < 0))
		return false;
	if (*end)
		source->port = mem_strdup(end + 1);
	return source_is_plain(source->host, ".-_:") &&
	       (!source->user || source_is_plain(source->user, ".-_@"));
}

int warm_source_parse(const char *address, struct warm_source *ret, struct buf *why)
{
	static const struct {
		const char *begin, *kind, *path;
	} forms[] = {
		{ "qemu+ssh://", "libvirt", "/system" },
		{ "proxmox://", "proxmox", "/" },
		{ "esxi://", "esxi", "/" },
	};
	struct warm_source source = { .kind = "libvirt" };
	bool ok = strcmp(address, "qemu:///system") == 0;

	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		_cleanup_(freep) char *login = NULL;
		const char *rest, *path;

		if (strncmp(address, forms[i].begin, strlen(forms[i].begin)) != 0)
			continue;
		rest = address + strlen(forms[i].begin);
		path = rest + strcspn(rest, "/");
		login = mem_strndup(rest, (size_t)(path - rest));
		source.kind = forms[i].kind;
		ok = (!*path || strcmp(path, forms[i].path) == 0) &&
		     source_read_login(login, &source);
	}
	if (ok) {
		*ret = source;
		return 0;
	}
	warm_source_free(&source);
	buf_append_str(why, "--warm accepts qemu:///system, qemu+ssh://root@HOST/system, "
		       "proxmox://root@HOST or esxi://root@HOST. The address may include a port "
		       "(HOST:PORT), but not a password; put keys and other options in ssh_config");
	return -EINVAL;
}

void warm_source_free(struct warm_source *source)
{
	free(source->host);
	free(source->user);
	free(source->port);
	*source = (struct warm_source){ 0 };
}

void warm_source_add_python(const struct warm_source *source, const char *line, struct argv *words)
{
	/* -I: modules in the working directory are not imported. */
	if (!source->host) {
		argv_add_all(words, "python3", "-I", "-c", line, NULL);
		return;
	}
	argv_add_all(words, "ssh", "-T", "-a", "-x", "-oConnectTimeout=30",
		     "-oServerAliveInterval=15", "-oServerAliveCountMax=8", NULL);
	if (source->user)
		argv_add_all(words, "-l", source->user, NULL);
	if (source->port)
		argv_add_all(words, "-p", source->port, NULL);
	argv_add_all(words, "--", source->host, NULL);
	argv_addf(words, "python3 -I -c '%s'", line);
}
