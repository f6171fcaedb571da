/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd-vault: takes backups of clusters, and lets no sender change or delete them. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "config.h"

#include "backup/file.h"
#include "backup/vault/alarm.h"
#include "backup/vault/clock.h"
#include "backup/vault/expire.h"
#include "backup/vault/list.h"
#include "backup/vault/setup.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"

enum { EXPIRE_EVERY_MS = 3600 * 1000 };

static const char usage[] =
	"usage: clusterd-vault [--config DIR] COMMAND\n\n"
	"  setup OPTION...          set up the vault, or change the given settings\n"
	"    --directory DIR        store the backups in this directory\n"
	"    --days N               keep each backup N days after the next one arrives\n"
	"    --keep RULES           also keep the first of each period, like 30d,8w,12m\n"
	"    --accept NAME=TOKEN    accept a cluster's backups (clusterctl peer token)\n"
	"    --forget NAME          stop accepting a cluster; its backups are kept\n"
	"    --room NAME=SIZE       limit the space a cluster may use (default: all)\n"
	"    --allow-restore NAME=TIME  let a cluster read its backups, like paris=8h\n"
	"    --silent-after TIME    raise the alarm after this long (default: 2d)\n"
	"    --alarm PROGRAM        run this program with the text of each alarm\n"
	"    --port N               listen on this TCP port (default: 16524)\n"
	"    --address IP           listen only on this address (default: all)\n"
	"  show                     show settings and how to add the vault to a cluster\n"
	"  list                     list what has arrived, when, and the space it uses\n"
	"  check                    fail if a cluster is silent or the clock has jumped\n"
	"  accept-clock             trust the clock again after a jump or a long outage\n"
	"  serve                    receive backups; clusterd-vault.service runs this\n\n"
	"  clusterd-vault setup --directory /srv/vault --days 30 --accept paris=TOKEN\n";

struct vault {
	const char *folder, *directory;
};

/* Points that arrive by a clock that is behind would all expire once it is right. */
static int may_receive(const void *context, struct buf *why)
{
	const struct vault *vault = context;
	_cleanup_(buf_free) struct buf text = { 0 };

	if (vault_clock_judge(vault->directory, clock_wall_ms(), &text) == VAULT_CLOCK_BEHIND)
		return backup_fail(why, -ETIME, "%s", buf_str(&text));
	return 0;
}

static int may_restore(const void *context, const struct peer_partner *partner, struct buf *why)
{
	const struct vault *vault = context;
	_cleanup_(vault_settings_free) struct vault_settings now = { 0 };
	int r = vault_settings_read(vault->folder, &now, why);

	/* The service may not have been restarted since an intruder's key was forgotten. */
	for (size_t i = 0; r == 0 && i < now.n_clusters; i++)
		if (strcmp(now.clusters[i].key, partner->key) == 0 &&
		    strcmp(now.clusters[i].name, partner->name) == 0 &&
		    vault_settings_restore_ms(&now, partner->name))
			return 0;
	return r ?: backup_fail(why, -EACCES,
				"the vault gives out no backups until you run this on it: "
				"clusterd-vault setup --allow-restore %s=8h", partner->name);
}

/*
 * *last_ms is the time of the round before; 0: there was none. A jump of the clock that is too
 * small to be distrusted is followed gradually, because it may exceed the whole retention.
 */
static void keep_house(const struct vault_settings *settings, struct vault_alarm *alarm,
		       uint64_t *last_ms, uint64_t passed_ms)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	uint64_t now_ms = clock_wall_ms();

	if (vault_clock_judge(settings->directory, now_ms, &why) == VAULT_CLOCK_TRUSTED) {
		if (*last_ms && now_ms > *last_ms + 2 * passed_ms)
			now_ms = *last_ms + 2 * passed_ms;
		*last_ms = now_ms;
		vault_clock_note(settings->directory, now_ms);
		vault_expire(settings, now_ms);
	} else {
		*last_ms = 0;
	}
	vault_alarm_run(settings, alarm);
}

static int start_expiring(const struct vault_settings *settings, int listener, struct buf *why)
{
	pid_t parent = getpid(), pid = fork();
	struct vault_alarm alarm = { 0 };

	if (pid != 0)
		return pid > 0 ? 0
			       : backup_fail(why, -errno, "cannot start a process: %s",
					     strerror(errno));
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	close(listener);
	for (uint64_t last_ms = 0, round_ms = 0; getppid() == parent;) {
		uint64_t passed_ms = clock_ms() - round_ms;

		round_ms += passed_ms;
		keep_house(settings, &alarm, &last_ms, passed_ms);
		clock_sleep(EXPIRE_EVERY_MS);
	}
	_exit(0);
}

/* Keys with one name share their room. */
static int make_partners(const struct vault_settings *settings, struct peer_partner *partners,
			 struct buf *why)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < settings->n_clusters; i++) {
		const char *name = settings->clusters[i].name;
		size_t first = (size_t)(vault_settings_find(settings, name) - settings->clusters);
		uint64_t bytes = vault_settings_room(settings, name);

		partners[i] = settings->clusters[i];
		if (first < i)
			partners[i].room = partners[first].room;
		else if (bytes)
			r = peer_room_new(settings->directory, name, NULL, bytes, &partners[i].room,
					  why);
	}
	return r;
}

static int serve(const char *folder, const struct vault_settings *settings, struct buf *why)
{
	_cleanup_(peer_identity_wipe) struct peer_identity identity = { 0 };
	struct peer_partner partners[VAULT_CLUSTERS_MAX];
	const struct vault vault = { folder, settings->directory };
	const struct peer_site site = { &identity, partners, settings->n_clusters,
					.may_receive = may_receive, .may_restore = may_restore,
					.context = &vault };
	_cleanup_(freep) char *key_path = vault_key_path(folder);
	_cleanup_(closep) int fd = -1;
	int r = peer_identity_load(key_path, &identity, why);

	signal(SIGPIPE, SIG_IGN);
	signal(SIGCHLD, SIG_DFL);
	umask(077);
	if (r == 0 && access(settings->directory, W_OK) < 0)
		r = backup_fail_at(why, -errno, settings->directory);
	if (r == 0)
		r = make_partners(settings, partners, why);
	if (r == 0)
		r = peer_listen_open(settings->address, settings->port, &fd, why);
	if (r == 0)
		r = start_expiring(settings, fd, why);
	if (r < 0)
		return r;
	sd_notify(1, "READY=1");
	return peer_listen(&site, fd, why);
}

static int run_command(const char *folder, int argc, char **argv, struct buf *why)
{
	static const struct {
		const char *word;
		int (*run)(const char *folder, const struct vault_settings *settings,
			   struct buf *why);
	} commands[] = { { "show", vault_show }, { "list", vault_list }, { "serve", serve },
			 { "check", vault_check }, { "accept-clock", vault_clock_accept } };
	_cleanup_(vault_settings_free) struct vault_settings settings = { 0 };

	if (argc > 0 && strcmp(argv[0], "setup") == 0)
		return vault_setup(folder, argc - 1, argv + 1, why);
	for (size_t i = 0; argc == 1 && i < ARRAY_SIZE(commands); i++)
		if (strcmp(argv[0], commands[i].word) == 0)
			return vault_settings_read(folder, &settings, why)
				       ?: commands[i].run(folder, &settings, why);
	return backup_fail(why, -EINVAL,
			   "the command must be setup (with options), show, list, check, "
			   "accept-clock or serve: see clusterd-vault --help");
}

int main(int argc, char **argv)
{
	bool has_folder = argc > 2 && strcmp(argv[1], "--config") == 0;
	_cleanup_(buf_free) struct buf why = { 0 };
	int first = has_folder ? 3 : 1, r;

	for (int i = 1; i < argc; i++) {
		if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
			return fputs(usage, stdout) < 0;
		if (strcmp(argv[i], "--version") == 0)
			return puts("clusterd-vault " PACKAGE_VERSION) < 0;
	}
	r = run_command(has_folder ? argv[2] : VAULT_CONF_DIR, argc - first, argv + first, &why);
	if (r == 0)
		return 0;
	fprintf(stderr, "clusterd-vault: %s\n", buf_str(&why));
	return r == -EINVAL ? VAULT_EXIT_USAGE : 1;
}
