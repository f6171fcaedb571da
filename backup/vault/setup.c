/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vault/setup.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <libgen.h>
#include <netdb.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "backup/peer/token.h"
#include "backup/store.h"
#include "base/mem.h"
#include "base/retention.h"
#include "base/text.h"
#include "process/clock.h"

#define USER "clusterd-vault"

struct setup {
	struct vault_settings settings;
	struct argv texts; /* that the settings point to */
};

static void setup_free(struct setup *setup)
{
	vault_settings_free(&setup->settings);
	argv_free(&setup->texts);
}

static const char *keep_text(struct setup *setup, const char *text)
{
	argv_add(&setup->texts, text);
	return setup->texts.items[setup->texts.count - 1];
}

/* ---------------------------------------------------------------- options */

/* Removes the clusters that have that name or key; whether there was one. */
static bool forget(struct vault_settings *settings, const char *word)
{
	size_t before = settings->n_clusters;

	settings->n_clusters = 0;
	for (size_t i = 0; i < before; i++)
		if (strcmp(settings->clusters[i].name, word) != 0 &&
		    strcmp(settings->clusters[i].key, word) != 0)
			settings->clusters[settings->n_clusters++] = settings->clusters[i];
	return settings->n_clusters < before;
}

/* This and the next functions return what is wrong with the value; NULL: nothing. */
static const char *accept_cluster(struct setup *setup, const char *value)
{
	_cleanup_(freep) char *name = mem_strndup(value, strcspn(value, "="));
	struct vault_settings *settings = &setup->settings;
	struct peer_token token;
	int r;

	if (!strchr(value, '=') || !text_valid_name(name, VAULT_NAME_MAX))
		return "specify NAME=TOKEN, as printed by clusterctl peer token on the cluster";
	r = peer_token_read(strchr(value, '=') + 1, &token);
	if (r < 0)
		return r == -EBADMSG ? "the token contains a wrong character: copy it again"
				     : "that is not a valid token for this version: run clusterctl "
				       "peer token on the cluster to get one";
	if (token.is_vault)
		return "that token belongs to a vault, and only clusters send backups";
	forget(settings, token.key);
	if (settings->n_clusters == VAULT_CLUSTERS_MAX)
		return "a vault accepts at most 64 tokens";
	settings->clusters[settings->n_clusters++] =
		(struct peer_partner){ keep_text(setup, name), keep_text(setup, token.key) };
	return NULL;
}

static const char *limit_room(struct vault_settings *settings, const char *value)
{
	_cleanup_(freep) char *name = mem_strndup(value, strcspn(value, "="));
	const char *size = strchr(value, '=') ? strchr(value, '=') + 1 : "";
	uint64_t bytes = 0;

	if (strcmp(size, "all") != 0 &&
	    (text_parse_size(size, &bytes) < 0 || bytes < VAULT_ROOM_MIN || bytes > VAULT_ROOM_MAX))
		return "specify NAME=SIZE with at least 1M, such as paris=2T, or NAME=all";
	if (!vault_settings_find(settings, name))
		return "the vault knows no cluster with that name: put --accept before this option";
	settings->rooms = settings->rooms ?: json_object();
	if (bytes)
		json_object_set_new(settings->rooms, name, json_integer((json_int_t)bytes));
	else
		json_object_del(settings->rooms, name);
	return NULL;
}

static const char *allow_restore(struct vault_settings *settings, const char *value)
{
	_cleanup_(freep) char *name = mem_strndup(value, strcspn(value, "="));
	const char *time = strchr(value, '=') ? strchr(value, '=') + 1 : "";
	uint64_t ms = 0, now_ms = clock_wall_ms();

	if (strcmp(time, "no") != 0 &&
	    (text_parse_duration(time, &ms) < 0 || ms > 30 * VAULT_DAY_MS))
		return "specify NAME=TIME with at most 30d, such as paris=8h, or NAME=no";
	if (!vault_settings_find(settings, name))
		return "the vault knows no cluster with that name: put --accept before this option";
	settings->restores = settings->restores ?: json_object();
	json_object_set_new(settings->restores, name,
			    json_pack("[I I]", (json_int_t)now_ms, (json_int_t)(now_ms + ms)));
	return NULL;
}

static const char *take_policy(struct vault_settings *settings, const char *option,
			       const char *value)
{
	const char *or_none = strcmp(value, "no") ? value : NULL;

	if (strcmp(option, "--allow-restore") == 0)
		return allow_restore(settings, value);
	if (strcmp(option, "--keep") == 0) {
		if (or_none && retention_parse(value, &(struct retention){ 0 }) < 0)
			return "specify rules for at most 200 backups, such as 30d,8w,12m, or no";
		settings->keep = or_none;
	} else if (strcmp(option, "--silent-after") == 0) {
		if (text_parse_duration(value, &settings->silent_ms) < 0 || !settings->silent_ms ||
		    settings->silent_ms > VAULT_DAYS_MAX * VAULT_DAY_MS)
			return "specify a time such as 36h or 8d";
	} else if (strcmp(option, "--alarm") == 0) {
		if (or_none && (value[0] != '/' || access(value, X_OK) < 0))
			return "specify the absolute path of an existing program, or no";
		settings->alarm = or_none;
	} else {
		return "setup has no such option: see clusterd-vault --help";
	}
	return NULL;
}

static const char *take_option(struct setup *setup, const char *option, const char *value)
{
	struct vault_settings *settings = &setup->settings;
	struct in6_addr ip;
	uint64_t number;

	if (strcmp(option, "--accept") == 0)
		return accept_cluster(setup, value);
	if (strcmp(option, "--room") == 0)
		return limit_room(settings, value);
	if (strcmp(option, "--forget") == 0)
		return forget(settings, value) ? NULL : "the vault knows no cluster with that "
							"name: see clusterd-vault show";
	if (strcmp(option, "--directory") == 0) {
		if (value[0] != '/')
			return "specify an absolute path";
		settings->directory = value;
	} else if (strcmp(option, "--days") == 0) {
		if (text_parse_uint(value, 1, VAULT_DAYS_MAX, &number) < 0)
			return "specify a number from 1 to 36500";
		settings->days = (uint32_t)number;
	} else if (strcmp(option, "--port") == 0) {
		if (text_parse_uint(value, 1024, UINT16_MAX, &number) < 0)
			return "specify a number from 1024 to 65535";
		settings->port = (uint16_t)number;
	} else if (strcmp(option, "--address") == 0) {
		if (strcmp(value, "all") != 0 && inet_pton(AF_INET, value, &ip) != 1 &&
		    inet_pton(AF_INET6, value, &ip) != 1)
			return "specify an IP address of this machine, or all";
		settings->address = strcmp(value, "all") ? value : NULL;
	} else {
		return take_policy(settings, option, value);
	}
	return NULL;
}

static int take_options(struct setup *setup, int argc, char **argv, struct buf *why)
{
	for (int i = 0; i < argc; i++) {
		_cleanup_(freep) char *option = mem_strndup(argv[i], strcspn(argv[i], "="));
		const char *value = strchr(argv[i], '='), *flaw;

		value = value ? value + 1 : argv[++i];
		flaw = value ? take_option(setup, option, value) : "this option needs a value";
		if (flaw)
			return backup_fail(why, -EINVAL, "%s: %s", option, flaw);
	}
	if (!setup->settings.directory || !setup->settings.days)
		return backup_fail(why, -EINVAL, "the first setup needs --directory and --days");
	return 0;
}

/* ---------------------------------------------------------------- files */

static int fail_making(struct buf *why, int error, const char *path)
{
	return backup_fail(why, error, "%s cannot be created: %s%s", path, strerror(-error),
			   error == -EACCES ? "; run this as root" : "");
}

/* Without the package there is no such user, and the vault runs as the one who sets it up. */
static int hand_over(const char *path, mode_t mode)
{
	const struct passwd *user = geteuid() == 0 ? getpwnam(USER) : NULL;

	return (user && chown(path, user->pw_uid, user->pw_gid) < 0) || chmod(path, mode) < 0
		       ? -errno
		       : 0;
}

static int make_key(const char *folder, struct buf *why)
{
	_cleanup_(freep) char *path = vault_key_path(folder);
	uint8_t secret[PEER_SECRET_SIZE];
	int r = 0;

	if (mkdir(folder, 0755) < 0 && errno != EEXIST)
		return fail_making(why, -errno, folder);
	arc4random_buf(secret, sizeof(secret));
	if (access(path, F_OK) < 0 && errno == ENOENT)
		r = backup_file_write(path, secret, sizeof(secret));
	explicit_bzero(secret, sizeof(secret));
	if (r == 0)
		r = hand_over(path, 0400);
	return r < 0 ? fail_making(why, r, path) : 0;
}

/* A directory with other files would change its owner, so it must be empty or a store. */
static int make_store(const char *directory, struct buf *why)
{
	_cleanup_(freep) char *mark = mem_printf("%s/" BACKUP_STORE_MARK, directory);
	_cleanup_(argv_free) struct argv names = { 0 };
	int r = mkdir(directory, 0700) < 0 && errno != EEXIST ? -errno : 0;

	if (r == 0)
		r = backup_directory_list(directory, &names);
	if (r == 0 && access(mark, F_OK) < 0) {
		if (names.count > 1 || (names.count && strcmp(names.items[0], "lost+found") != 0))
			return backup_fail(why, -ENOTEMPTY,
					   "%s contains other files: specify a new or empty "
					   "directory",
					   directory);
		r = backup_file_write(mark, "", 0);
	}
	if (r == 0)
		r = hand_over(directory, 0700);
	return r < 0 ? fail_making(why, r, directory) : 0;
}

/* The unit hides these, or has them read-only. The directory itself may not be there yet. */
static int check_reach(const char *directory, struct buf *why)
{
	static const char *const barred[] = {
		"/boot/", "/dev/", "/efi/", "/etc/", "/home/", "/root/", "/run/user/", "/tmp/",
		"/usr/", "/var/tmp/"
	};
	_cleanup_(freep) char *copy = mem_strdup(directory), *real = realpath(directory, NULL);
	_cleanup_(freep) char *path = NULL;

	real = real ?: realpath(dirname(copy), NULL);
	path = mem_printf("%s/", real ?: directory);
	for (size_t i = 0; i < ARRAY_SIZE(barred); i++)
		if (strncmp(path, barred[i], strlen(barred[i])) == 0)
			return backup_fail(why, -EINVAL,
					   "--directory: the service cannot write under %s: "
					   "specify another directory, such as /srv/vault",
					   barred[i]);
	return 0;
}

static void print_clusters(const struct vault_settings *settings)
{
	for (size_t i = 0; i < settings->n_clusters; i++) {
		const char *name = settings->clusters[i].name;
		uint64_t room = vault_settings_room(settings, name);
		uint64_t restore_ms = vault_settings_restore_ms(settings, name);
		char size[TEXT_QUANTITY_SIZE], time[TEXT_QUANTITY_SIZE];

		printf("accepts    %s (key %.16s), room: %s%s%s\n", name, settings->clusters[i].key,
		       room ? text_format_bytes(size, room) : "no limit",
		       restore_ms ? "; may restore for " : "",
		       restore_ms ? text_format_ms(time, restore_ms) : "");
	}
	if (!settings->n_clusters)
		printf("accepts    no cluster yet: clusterd-vault setup --accept NAME=TOKEN\n");
}

int vault_setup(const char *folder, int argc, char **argv, struct buf *why)
{
	_cleanup_(setup_free) struct setup setup = {
		.settings = { .port = PEER_PORT_DEFAULT, .silent_ms = VAULT_SILENT_DEFAULT_MS }
	};
	int r = vault_settings_read(folder, &setup.settings, why);
	const char *before = setup.settings.directory;

	if (r < 0 && r != -ENOENT)
		return r;
	buf_reset(why);
	umask(022);
	r = take_options(&setup, argc, argv, why);
	/* Only the settings in the usual place are those of the unit. */
	if (r == 0 && setup.settings.directory != before && strcmp(folder, VAULT_CONF_DIR) == 0)
		r = check_reach(setup.settings.directory, why);
	/* The old directory gets no mark unasked: its disk may just not be mounted. */
	if (r == 0 && setup.settings.directory != before)
		r = make_store(setup.settings.directory, why);
	if (r == 0)
		r = make_key(folder, why);
	if (r == 0)
		r = vault_settings_write(folder, &setup.settings, why);
	if (r < 0)
		return r;
	/* The service reads this permission for each request. */
	if (argc == 2 && strcmp(argv[0], "--allow-restore") == 0) {
		print_clusters(&setup.settings);
		return 0;
	}
	printf("To start the vault with these settings, run:\n\n"
	       "    systemctl enable clusterd-vault && systemctl restart clusterd-vault\n\n");
	return vault_show(folder, &setup.settings, why);
}

/* ---------------------------------------------------------------- showing */

static void list_addresses(struct buf *out)
{
	struct ifaddrs *all = NULL;

	if (getifaddrs(&all) < 0)
		return;
	for (const struct ifaddrs *at = all; at; at = at->ifa_next) {
		char host[NI_MAXHOST];

		if (at->ifa_addr &&
		    getnameinfo(at->ifa_addr, sizeof(struct sockaddr_in6), host, sizeof(host), NULL,
				0, NI_NUMERICHOST) == 0 &&
		    text_valid_address(host) && !text_address_flaw(host))
			buf_printf(out, "%s%s", out->len ? "," : "", host);
	}
	freeifaddrs(all);
}

int vault_show(const char *folder, const struct vault_settings *settings, struct buf *why)
{
	_cleanup_(peer_identity_wipe) struct peer_identity identity = { 0 };
	_cleanup_(freep) char *key_path = vault_key_path(folder);
	_cleanup_(buf_free) struct buf addresses = { 0 };
	struct peer_token token = { settings->port, true };
	int r = peer_identity_load(key_path, &identity, why);
	char text[PEER_TOKEN_TEXT_SIZE], time[TEXT_QUANTITY_SIZE];
	struct utsname host = { 0 };

	if (r < 0)
		return r;
	memcpy(token.key, identity.key, sizeof(token.key));
	peer_token_write(&token, text);
	if (settings->address)
		buf_append_str(&addresses, settings->address);
	else
		list_addresses(&addresses);
	uname(&host);
	host.nodename[strcspn(host.nodename, ".")] = '\0';
	printf("directory  %s\ndays       %u\nport       %u\n", settings->directory, settings->days,
	       settings->port);
	printf("keep       %s\nalarm      after %s of silence, to the journal%s%s\n",
	       settings->keep ?: "nothing beyond the days",
	       text_format_ms(time, settings->silent_ms), settings->alarm ? " and " : "",
	       settings->alarm ?: "");
	print_clusters(settings);
	printf("\n"
	       "Run this on each of these clusters:\n\n"
	       "    clusterctl peer add %s %s --token %s\n",
	       text_valid_name(host.nodename, VAULT_NAME_MAX) ? host.nodename : "vault",
	       addresses.len ? buf_str(&addresses) : "ADDRESS", text);
	return 0;
}
