/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Settings that the proposer checks: those that could have a node run a program of the client's
 * choice, and those of the cluster's own backup.
 */
#include "clusterd/control/command/private.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/retention.h"
#include "clusterd/core/backup/schedule.h"
#include "messages/backup.h"
#include "messages/cluster.h"

/* How libvirtd on another node is reached. Not ext, whose command the node would run as root. */
static const char *const schemes[] = { "qemu",	   "qemu+tls",	  "qemu+tcp",
				       "qemu+ssh", "qemu+libssh", "qemu+libssh2",
				       "qemu+unix" };

/* Not command and netcat, for the same reason, and not name, which is another address. */
static const char *const keys[] = { "no_verify",  "no_tty",	"no_sanity",	      "pkipath",
				    "tls_priority", "keyfile",	"known_hosts",
				    "known_hosts_verify", "sshauth", "socket",	      "mode",
				    "proxy" };

static bool word_is_listed(const char *word, size_t len, const char *const *words, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strlen(words[i]) == len && memcmp(words[i], word, len) == 0)
			return true;
	return false;
}

static int check_uri(struct command_builder *builder, const char *uri)
{
	const char *end = strstr(uri, "://"), *key = strchr(uri, '?');

	/* Apply checks whether it is an address at all. */
	if (end && !word_is_listed(uri, (size_t)(end - uri), schemes, ARRAY_SIZE(schemes)))
		return REFUSE(builder, "invalid", MSG_REQUEST_SCHEME, (int)(end - uri), uri);
	while (key && *key) {
		size_t len = strcspn(++key, "=&;");

		if (len && !word_is_listed(key, len, keys, ARRAY_SIZE(keys)))
			return REFUSE(builder, "invalid", MSG_REQUEST_URI_KEY, (int)len, key);
		key += strcspn(key, "&;");
	}
	return 0;
}

static int check_kind(struct command_builder *builder, const struct setting *setting,
		      const char *value)
{
	const Wire__Volume *store = state_volume_named(builder->source->state, value);
	struct retention retention;
	struct schedule schedule;

	if (setting->kind == SETTING_INTERNAL)
		return REFUSE(builder, "no-such", MSG_SETTING_NO_SUCH, setting->name);
	if (setting->kind == SETTING_SCHEDULE && schedule_parse(value, &schedule) < 0)
		return REFUSE(builder, "invalid", MSG_CLUSTER_BACKUP_BAD_SCHEDULE, setting->name,
			      SCHEDULE_EVERY_MAX_DAYS, value);
	if (setting->kind == SETTING_RETENTION && retention_parse(value, &retention) < 0)
		return REFUSE(builder, "invalid", MSG_CLUSTER_BACKUP_BAD_KEEP, setting->name,
			      RETENTION_POINTS_MAX, value);
	if (setting->kind == SETTING_VOLUME && *value && !(store && store->for_backups))
		return REFUSE(builder, "invalid", MSG_BACKUP_NOT_A_STORE, value);
	return 0;
}

int command_check_setting(struct command_builder *builder, const Wire__SettingSet *set)
{
	const struct setting *setting = setting_named(set->name, NULL);

	if (setting && check_kind(builder, setting, set->value) < 0)
		return -EINVAL;
	return strcmp(set->name, "migration.connect_uri") == 0 ? check_uri(builder, set->value) : 0;
}
