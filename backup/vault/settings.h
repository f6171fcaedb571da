/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a vault was set up with: vault.json, which lies beside its key. */
#ifndef BACKUP_VAULT_SETTINGS_H
#define BACKUP_VAULT_SETTINGS_H

#include <jansson.h>

#include "backup/peer/listen.h"

enum { VAULT_DAYS_MAX = 36500, VAULT_CLUSTERS_MAX = 64, VAULT_NAME_MAX = 63 };
#define VAULT_DAY_MS (UINT64_C(24) * 3600 * 1000)
#define VAULT_SILENT_DEFAULT_MS (2 * VAULT_DAY_MS)
#define VAULT_ROOM_MIN (UINT64_C(1) << 20)
#define VAULT_ROOM_MAX (UINT64_C(1) << 60)

/* The texts belong to the JSON, or to the command line. */
struct vault_settings {
	json_t *json;
	const char *directory; /* NULL: it is not set up */
	const char *address;   /* NULL: all */
	uint32_t days;
	uint16_t port;
	/* Several keys may have one name, and then share their VMs. */
	struct peer_partner clusters[VAULT_CLUSTERS_MAX];
	size_t n_clusters;
	json_t *rooms; /* bytes by name, of those that have a limit; may be NULL */
	const char *keep;  /* base/retention.h, beyond the days; NULL: nothing */
	const char *alarm; /* the path of a program; NULL: none */
	uint64_t silent_ms;
	json_t *restores; /* by name: from and until when it may restore; may be NULL */
};

/* -ENOENT: it is not set up. Free the settings also after a failure. */
int vault_settings_read(const char *folder, struct vault_settings *settings, struct buf *why);
int vault_settings_write(const char *folder, const struct vault_settings *settings,
			 struct buf *why);
void vault_settings_free(struct vault_settings *settings);

/* The first cluster with that name; NULL: none. */
const struct peer_partner *vault_settings_find(const struct vault_settings *settings,
					       const char *name);
/* In bytes; 0: no limit. */
uint64_t vault_settings_room(const struct vault_settings *settings, const char *name);

/* For how long that cluster may still begin a restore; 0: it may not. */
uint64_t vault_settings_restore_ms(const struct vault_settings *settings, const char *name);

/* For the caller to free. */
char *vault_key_path(const char *folder);

#endif
