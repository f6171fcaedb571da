/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/storage/iscsi_session.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/text.h"
#include "csv/storage/lun_device.h"
#include "file/file.h"
#include "messages/volume.h"
#include "process/clock.h"
#include "process/run.h"

enum {
	CALL_MS = 30000,
	CONNECT_MS = 1000,
	STALE_LOCK_S = 30, /* open-iscsi itself waits no longer for its lock */
	SCAN_MS = 5000, /* from the login to the disk */
	RECORD_MAX = 64 * 1024,
	FRESH_SIZE = 40,
};

static const char chap_method[] = "node.session.auth.authmethod";
static const char chap_user[] = "node.session.auth.username";
static const char chap_password[] = "node.session.auth.password";

/*
 * A loss is seen within 4 s: a ping each 2 s, and 2 s for its answer. Then a write waits for
 * replacement_timeout. A login is given up soon, because iscsid tries a lost session again anyway.
 */
static const struct {
	const char *key, *value;
} settings[] = {
	{ "node.startup", "manual" },
	{ "node.conn[0].startup", "manual" },
	{ "node.conn[0].timeo.noop_out_interval", "2" },
	{ "node.conn[0].timeo.noop_out_timeout", "2" },
	{ "node.conn[0].timeo.login_timeout", "5" },
	{ "node.session.initial_login_retry_max", "2" },
	{ "node.session.err_timeo.abort_timeout", "5" },
	{ "node.session.err_timeo.lu_reset_timeout", "10" },
};

/* ---------------------------------------------------------------- exit codes */

/* The exit codes of iscsiadm(8). */
static const struct {
	int status, error;
	const char *text;
} exits[] = {
	{ 4, -EAGAIN, MSG_ISCSI_PORTAL_UNREACHABLE },
	{ 5, -ENOENT, MSG_ISCSI_TARGET_REFUSES },
	{ 8, -EAGAIN, MSG_ISCSI_PORTAL_SILENT },
	{ 11, -EAGAIN, MSG_ISCSI_PORTAL_HANGS },
	{ 12, -EAGAIN, MSG_ISCSI_NO_TRANSPORT },
	{ 13, -EACCES, MSG_ISCSI_NOT_ROOT },
	{ 18, -EAGAIN, MSG_ISCSI_DAEMON_SILENT },
	{ 19, -ENOENT, MSG_ISCSI_TARGET_REFUSES_ALWAYS },
	{ 20, -EAGAIN, MSG_ISCSI_NO_DAEMON },
	{ 24, -EACCES, MSG_ISCSI_NODE_REFUSED },
	{ 29, -EAGAIN, MSG_ISCSI_BUSY },
};

static int explain_exit(const struct run_result *result, const char *portal, char *why)
{
	if (result->timed_out) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_TIMED_OUT, portal);
		return -EAGAIN;
	}
	for (size_t i = 0; result->exited && i < ARRAY_SIZE(exits); i++) {
		if (exits[i].status == result->status) {
			snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_FAILED, portal, exits[i].text);
			return exits[i].error;
		}
	}
	message_clean((char *)buf_str(&result->errors));
	snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_STATUS, portal, result->status,
		 buf_str(&result->errors));
	return -EIO;
}

/* ---------------------------------------------------------------- iscsiadm */

static void argv_add_node(struct argv *argv, const struct iscsi_place *place, const char *target,
			  const char *portal)
{
	argv_add_all(argv, place->iscsiadm ? place->iscsiadm : "/usr/sbin/iscsiadm", "-m", "node",
		     "-T", target, "-p", portal, NULL);
}

/*
 * open-iscsi's lock is a hard link, which stays if iscsiadm is killed, as at a deadline or at the
 * end of its agent. No login would work then until the node boots. A live holder needs the lock for
 * milliseconds, and to link a file sets its ctime.
 */
static void remove_stale_lock(const char *root)
{
	_cleanup_(freep) char *path = mem_printf("%s/run/lock/iscsi/lock.write", root);
	struct stat st;

	if (lstat(path, &st) == 0 &&
	    llabs((long long)(clock_wall_ms() / 1000) - st.st_ctime) >= STALE_LOCK_S)
		unlink(path);
}

/* fine: another exit status that counts as success. */
static int run_iscsiadm(const struct argv *argv, const char *portal, int fine, char *why)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	struct run run = { .argv = argv, .errors_max = 1000 };
	int r = run_program(&run, NULL, 0, CALL_MS, &result);

	if (r < 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_NO_PROGRAM, argv->items[0], strerror(-r));
		return r;
	}
	if (result.exited && (result.status == 0 || result.status == fine))
		return 0;
	return explain_exit(&result, portal, why);
}

/* ---------------------------------------------------------------- sessions */

static int sysfs_read_text(const char *path, char *ret, size_t size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n;

	if (fd < 0)
		return -errno;
	n = read(fd, ret, size - 1);
	close(fd);
	if (n < 0)
		return -errno;
	while (n > 0 && isspace((unsigned char)ret[n - 1]))
		n--;
	ret[n] = '\0';
	return 0;
}

static int read_attribute(const char *root, const char *class, const char *name,
			  const char *attribute, char *ret, size_t size)
{
	_cleanup_(freep) char *path =
		mem_printf("%s/sys/class/%s/%s/%s", root, class, name, attribute);

	return sysfs_read_text(path, ret, size);
}

/* A session that ends meanwhile is skipped. */
static int read_session(const char *root, const char *name, struct iscsi_session *ret)
{
	struct iscsi_session session = { .id = 0 };
	char connection[40], text[32];
	uint64_t n;

	if (sscanf(name, "session%u", &session.id) != 1)
		return -ENOENT;
	snprintf(connection, sizeof(connection), "connection%u:0", session.id);
	if (read_attribute(root, "iscsi_session", name, "targetname", session.target,
			   sizeof(session.target)) < 0 ||
	    read_attribute(root, "iscsi_connection", connection, "persistent_address",
			   session.address, sizeof(session.address)) < 0 ||
	    read_attribute(root, "iscsi_connection", connection, "persistent_port", text,
			   sizeof(text)) < 0 ||
	    text_parse_uint(text, 0, 65535, &n) < 0)
		return -ENOENT;
	session.port = (uint32_t)n;
	if (read_attribute(root, "iscsi_session", name, "state", text, sizeof(text)) == 0)
		session.up = strcmp(text, "LOGGED_IN") == 0;
	*ret = session;
	return 0;
}

int iscsi_list(const struct iscsi_place *place, struct iscsi_session **ret, size_t *ret_n)
{
	_cleanup_(freep) char *path = mem_printf("%s/sys/class/iscsi_session", place->root);
	struct iscsi_session *sessions = mem_new_array(struct iscsi_session, ISCSI_SESSIONS_MAX);
	struct dirent **names = NULL;
	int names_n = scandir(path, &names, NULL, versionsort);
	size_t n = 0;

	/* Without the kernel's iSCSI module there is no such directory, and no session. */
	for (int i = 0; i < names_n; i++) {
		if (n < ISCSI_SESSIONS_MAX &&
		    read_session(place->root, names[i]->d_name, &sessions[n]) == 0)
			n++;
		free(names[i]);
	}
	free(names);
	*ret = sessions;
	*ret_n = n;
	return 0;
}

static const struct iscsi_session *session_by(const struct iscsi_session *sessions, size_t n,
					      const char *target, const char *portal)
{
	char address[ISCSI_ADDRESS_SIZE];
	uint32_t port;

	if (iscsi_target_parse_portal(portal, address, &port) < 0)
		return NULL;
	for (size_t i = 0; i < n; i++) {
		if (strcmp(sessions[i].target, target) == 0 && sessions[i].port == port &&
		    text_same_address(sessions[i].address, address))
			return &sessions[i];
	}
	return NULL;
}

/* An existing session does not read its record again, so sysfs is written. */
static void set_failover(const char *root, const struct iscsi_session *session, uint32_t failover_s)
{
	_cleanup_(freep) char *path =
		mem_printf("%s/sys/class/iscsi_session/session%u/recovery_tmo", root, session->id);
	char now[32] = "", wanted[32];
	uint64_t seconds;
	int fd;

	/* "off" waits for ever. */
	if (sysfs_read_text(path, now, sizeof(now)) < 0 ||
	    text_parse_uint(now, 0, UINT32_MAX, &seconds) < 0 || seconds >= failover_s)
		return;
	snprintf(wanted, sizeof(wanted), "%u", failover_s);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return;
	if (write(fd, wanted, strlen(wanted)) < 0)
		errno = 0;
	close(fd);
}

void iscsi_keep_trying(const struct iscsi_place *place, const struct volume_iscsi *iscsi,
		       uint32_t failover_s)
{
	_cleanup_(freep) struct iscsi_session *sessions = NULL;
	size_t n = 0;

	iscsi_list(place, &sessions, &n);
	for (size_t i = 0; i < iscsi->portals_n; i++) {
		const struct iscsi_session *session =
			session_by(sessions, n, iscsi->target, iscsi->portals[i]);

		if (session)
			set_failover(place->root, session, failover_s);
	}
}

/* ---------------------------------------------------------------- records */

static bool is_our_setting(const char *key, size_t len)
{
	static const char *const others[] = { chap_method, chap_user, chap_password,
					      "node.session.timeo.replacement_timeout" };

	for (size_t i = 0; i < ARRAY_SIZE(settings); i++)
		if (strlen(settings[i].key) == len && memcmp(settings[i].key, key, len) == 0)
			return true;
	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		if (strlen(others[i]) == len && memcmp(others[i], key, len) == 0)
			return true;
	return false;
}

static void add_settings(const struct volume_iscsi *iscsi, uint32_t failover_s, struct buf *to)
{
	bool chap = iscsi->user && *iscsi->user;

	for (size_t i = 0; i < ARRAY_SIZE(settings); i++)
		buf_printf(to, "%s = %s\n", settings[i].key, settings[i].value);
	buf_printf(to, "node.session.timeo.replacement_timeout = %u\n", failover_s);
	buf_printf(to, "%s = %s\n", chap_method, chap ? "CHAP" : "None");
	if (chap) {
		buf_printf(to, "%s = %s\n", chap_user, iscsi->user);
		buf_printf(to, "%s = %s\n", chap_password, iscsi->password ? iscsi->password : "");
	}
}

void iscsi_write_record(const char *record, const struct volume_iscsi *iscsi, uint32_t failover_s,
			struct buf *ret)
{
	bool added = false;

	while (*record) {
		size_t len = strcspn(record, "\n");

		if (strncmp(record, "# END RECORD", 12) == 0) {
			add_settings(iscsi, failover_s, ret);
			added = true;
		}
		if (!is_our_setting(record, strcspn(record, " =\n"))) {
			buf_append(ret, record, len);
			buf_append_byte(ret, '\n');
		}
		record += len + (record[len] == '\n');
	}
	if (!added)
		add_settings(iscsi, failover_s, ret);
}

/* The directories of open-iscsi's records; Debian's 2.1.11 uses the second. */
static const char *const databases[] = { "/etc/iscsi", "/var/lib/iscsi" };

static char *node_database_path(const char *root)
{
	char *path = mem_printf("%s%s", root, databases[1]);

	if (access(path, F_OK) == 0)
		return path;
	free(path);
	return mem_printf("%s%s", root, databases[0]);
}

/* The beginning of the names of a target's unfinished records. */
static void name_fresh(const char *target, char ret[FRESH_SIZE])
{
	snprintf(ret, FRESH_SIZE, ".clusterd-%016" PRIx64 ".",
		 digest_bytes(target, strlen(target)));
}

static void remove_fresh_in(const char *path, const char *target)
{
	static const char earlier[] = ".clusterd.";
	char head[FRESH_SIZE];
	struct dirent *entry;
	DIR *dir = opendir(path);

	name_fresh(target, head);
	while (dir && (entry = readdir(dir)))
		if (strncmp(entry->d_name, head, strlen(head)) == 0 ||
		    strncmp(entry->d_name, earlier, strlen(earlier)) == 0)
			unlinkat(dirfd(dir), entry->d_name, 0);
	if (dir)
		closedir(dir);
}

/*
 * Removes files with a password that an interrupted process has left. A live process whose file is
 * removed tries again. Files of earlier versions may not name their target. An upgrade of
 * open-iscsi may have moved its own files, but not these.
 */
static void remove_fresh(const char *root, const char *target)
{
	for (size_t i = 0; i < ARRAY_SIZE(databases); i++) {
		_cleanup_(freep) char *path = mem_printf("%s%s", root, databases[i]);

		remove_fresh_in(path, target);
	}
}

/*
 * A reader gets either the old record or the new one. open-iscsi's lock is a file, which would stay
 * for ever if we were killed: so it is not taken.
 */
static int replace_record(const char *root, const char *target, const char *path,
			  const struct buf *text)
{
	_cleanup_(freep) char *fresh = NULL, *dir = node_database_path(root);
	char head[FRESH_SIZE];
	int fd, r = 0;

	name_fresh(target, head);
	/* The new file must be in the same file system: rename() does not cross to another one. */
	fresh = mem_printf("%s/%sXXXXXX", dir, head);
	fd = mkostemp(fresh, O_CLOEXEC);

	if (fd < 0)
		return -errno;
	if (file_write_synced(fd, text->data, text->len) < 0)
		r = -EIO;
	close(fd);
	if (r == 0 && rename(fresh, path) < 0)
		r = -errno;
	if (r < 0)
		unlink(fresh);
	return r;
}

static int adjust_record(const char *root, const char *path, const struct volume_iscsi *iscsi,
			 uint32_t failover_s)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	char *record = mem_new_array(char, RECORD_MAX);
	int r = sysfs_read_text(path, record, RECORD_MAX);

	if (r == 0) {
		iscsi_write_record(record, iscsi, failover_s, &text);
		r = replace_record(root, iscsi->target, path, &text);
	}
	explicit_bzero(record, RECORD_MAX);
	free(record);
	if (text.data)
		explicit_bzero(text.data, text.len);
	return r;
}

/*
 * Calls adjust_record() for each record of the portal: TARGET/ADDRESS,PORT is one that was made by
 * name, and TARGET/ADDRESS,PORT,GROUP/INTERFACE one that was discovered. -ENOENT: there is none.
 */
static int adjust_records(const char *root, const struct volume_iscsi *iscsi, const char *portal,
			  uint32_t failover_s)
{
	_cleanup_(freep) char *records = node_database_path(root);
	_cleanup_(freep) char *dir = mem_printf("%s/nodes/%s", records, iscsi->target);
	char address[ISCSI_ADDRESS_SIZE], head[ISCSI_ADDRESS_SIZE + 8];
	struct dirent **names = NULL, **ifaces;
	uint32_t port = 0;
	int n = scandir(dir, &names, NULL, versionsort), r = -ENOENT;
	size_t len;

	iscsi_target_parse_portal(portal, address, &port);
	len = (size_t)snprintf(head, sizeof(head), "%s,%u", address, port);
	for (int i = 0; i < n; i++) {
		const char *name = names[i]->d_name;
		_cleanup_(freep) char *path = mem_printf("%s/%s", dir, name);
		int ifaces_n;

		if (strncmp(name, head, len) != 0 || (name[len] != '\0' && name[len] != ','))
			continue;
		ifaces_n = scandir(path, &ifaces, NULL, versionsort);
		if (ifaces_n < 0) {
			r = adjust_record(root, path, iscsi, failover_s);
			continue;
		}
		for (int k = 0; k < ifaces_n; k++) {
			_cleanup_(freep) char *file = mem_printf("%s/%s", path, ifaces[k]->d_name);

			if (ifaces[k]->d_name[0] != '.')
				r = adjust_record(root, file, iscsi, failover_s);
			free(ifaces[k]);
		}
		free(ifaces);
	}
	for (int i = 0; i < n; i++)
		free(names[i]);
	free(names);
	return r;
}

static int make_record(const struct iscsi_place *place, const struct volume_iscsi *iscsi,
		       const char *portal, uint32_t failover_s, char *why)
{
	_cleanup_(freep) char *records = node_database_path(place->root);
	int r = adjust_records(place->root, iscsi, portal, failover_s);

	if (r == -ENOENT) {
		_cleanup_(argv_free) struct argv argv = { 0 };

		argv_add_node(&argv, place, iscsi->target, portal);
		argv_add_all(&argv, "-o", "new", NULL);
		r = run_iscsiadm(&argv, portal, 0, why);
		if (r < 0)
			return r;
		r = adjust_records(place->root, iscsi, portal, failover_s);
	}
	if (r < 0)
		snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_RECORD, portal, records, strerror(-r));
	return r;
}

/* ---------------------------------------------------------------- login */

struct attempt {
	struct running *running;
	const char *portal;
};

/* The logins run at once, so that a dead portal does not delay the others. */
static void begin_login(const struct iscsi_place *place, const struct volume_iscsi *iscsi,
			const char *portal, struct attempt *ret, int *ret_error, char *why)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = { .argv = &argv, .errors_max = 1000 };
	int r;

	argv_add_node(&argv, place, iscsi->target, portal);
	argv_add(&argv, "--login");
	r = run_start(&run, &ret->running);
	if (r < 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_NOT_RUN, strerror(-r));
		*ret_error = r;
	}
	ret->portal = portal;
}

static int end_login(struct attempt *attempt, char *why)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	int r = run_finish(attempt->running, NULL, 0, CALL_MS, &result);

	if (r < 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_ADMIN_FAILED, strerror(-r));
		return r;
	}
	/* 15: the session exists already. */
	if (result.exited && (result.status == 0 || result.status == 15))
		return 0;
	return explain_exit(&result, attempt->portal, why);
}

size_t iscsi_count(const struct iscsi_place *place, const struct volume_iscsi *iscsi)
{
	_cleanup_(freep) struct iscsi_session *sessions = NULL;
	size_t n = 0, there = 0;

	iscsi_list(place, &sessions, &n);
	for (size_t i = 0; i < iscsi->portals_n; i++)
		there += session_by(sessions, n, iscsi->target, iscsi->portals[i]) != NULL;
	return there;
}

/* A host name counts as an answer: only iscsiadm can resolve it. */
bool iscsi_answers(const char *portal, char *why)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST };
	struct addrinfo *at = NULL;
	char address[ISCSI_ADDRESS_SIZE], service[12];
	struct pollfd fd = { .events = POLLOUT };
	int error = 0;
	socklen_t size = sizeof(error);
	uint32_t port = 0;

	iscsi_target_parse_portal(portal, address, &port);
	snprintf(service, sizeof(service), "%u", port);
	if (getaddrinfo(address, service, &hints, &at) != 0)
		return true;
	fd.fd = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (connect(fd.fd, at->ai_addr, at->ai_addrlen) < 0)
		error = errno;
	freeaddrinfo(at);
	if (error == EINPROGRESS && poll(&fd, 1, CONNECT_MS) <= 0)
		error = ETIMEDOUT;
	else if (error == EINPROGRESS)
		getsockopt(fd.fd, SOL_SOCKET, SO_ERROR, &error, &size);
	if (fd.fd >= 0)
		close(fd.fd);
	if (error)
		snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_NO_CONNECTION, portal, strerror(error));
	return error == 0;
}

static int need_password(const struct volume_iscsi *iscsi, char *why)
{
	if (!iscsi->no_password || !*iscsi->no_password)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, "%s", iscsi->no_password);
	return -EACCES;
}

int iscsi_login(const struct iscsi_place *place, const struct volume_iscsi *iscsi,
		uint32_t failover_s, char *why)
{
	_cleanup_(freep) struct iscsi_session *sessions = NULL;
	struct attempt attempts[ISCSI_PORTALS_MAX] = { 0 };
	size_t n = 0, there = 0;
	int r = iscsi_target_check(iscsi, why, VOLUME_WHY_SIZE), error = 0;

	if (r < 0)
		return r;
	*why = '\0';
	remove_fresh(place->root, iscsi->target);
	remove_stale_lock(place->root);
	iscsi_list(place, &sessions, &n);
	for (size_t i = 0; i < iscsi->portals_n; i++) {
		if (session_by(sessions, n, iscsi->target, iscsi->portals[i])) {
			there++;
			continue;
		}
		r = need_password(iscsi, why);
		if (r == 0)
			r = make_record(place, iscsi, iscsi->portals[i], failover_s, why);
		if (r < 0)
			error = r;
		else
			begin_login(place, iscsi, iscsi->portals[i], &attempts[i], &error, why);
	}
	for (size_t i = 0; i < iscsi->portals_n; i++) {
		if (!attempts[i].running)
			continue;
		r = end_login(&attempts[i], why);
		if (r < 0)
			error = r;
		else
			there++;
	}
	return there ? 0 : error;
}

int iscsi_logout(const struct iscsi_place *place, const struct volume_iscsi *iscsi, char *why)
{
	int r = iscsi_target_check(iscsi, why, VOLUME_WHY_SIZE), worst = 0;

	if (r < 0)
		return r;
	remove_fresh(place->root, iscsi->target);
	remove_stale_lock(place->root);
	for (size_t i = 0; i < iscsi->portals_n; i++) {
		_cleanup_(argv_free) struct argv out = { 0 }, forget = { 0 };

		/* 21: there is no such record. */
		argv_add_node(&out, place, iscsi->target, iscsi->portals[i]);
		argv_add(&out, "--logout");
		r = run_iscsiadm(&out, iscsi->portals[i], 21, why);
		if (r < 0) {
			worst = r;
			continue;
		}
		argv_add_node(&forget, place, iscsi->target, iscsi->portals[i]);
		argv_add_all(&forget, "-o", "delete", NULL);
		r = run_iscsiadm(&forget, iscsi->portals[i], 21, why);
		if (r < 0)
			worst = r;
	}
	return worst;
}

int iscsi_rescan(const struct iscsi_place *place, const struct volume_iscsi *iscsi, char *why)
{
	int r = iscsi_target_check(iscsi, why, VOLUME_WHY_SIZE), worst = 0;

	remove_stale_lock(place->root);
	for (size_t i = 0; r == 0 && i < iscsi->portals_n; i++) {
		_cleanup_(argv_free) struct argv argv = { 0 };
		int failed;

		argv_add_node(&argv, place, iscsi->target, iscsi->portals[i]);
		argv_add(&argv, "--rescan");
		failed = run_iscsiadm(&argv, iscsi->portals[i], 21, why);
		if (failed < 0)
			worst = failed;
	}
	return r < 0 ? r : worst;
}

/* ---------------------------------------------------------------- the LUN */

/* lun: NULL = any. The path is …/session3/target5:0:0/5:0:0:1. */
static bool is_lun(const char *root, const char *disk, uint32_t session, const uint32_t *lun)
{
	_cleanup_(freep) char *link = mem_printf("%s/sys/block/%s/device", root, disk);
	_cleanup_(freep) char *path = realpath(link, NULL);
	_cleanup_(freep) char *part = mem_printf("/session%u/", session);
	const char *last = path ? strrchr(path, ':') : NULL;
	uint64_t n;

	return last && strstr(path, part) && text_parse_uint(last + 1, 0, ISCSI_LUN_MAX, &n) == 0 &&
	       (!lun || n == *lun);
}

static bool has_lun(const char *root, const struct lun_device *device, uint32_t session,
		    const uint32_t *lun)
{
	for (size_t i = 0; i < device->paths_n; i++)
		if (is_lun(root, device->paths[i].name, session, lun))
			return true;
	return false;
}

static int find_lun(const struct iscsi_place *place, const char *target, const uint32_t *lun,
		    char ret[VOLUME_WWID_SIZE])
{
	_cleanup_(freep) struct iscsi_session *sessions = NULL;
	_cleanup_(freep) struct lun_device *devices = NULL;
	size_t sessions_n = 0, devices_n = 0;
	int r = lun_device_list(place->root, &devices, &devices_n);

	if (r < 0)
		return r;
	iscsi_list(place, &sessions, &sessions_n);
	for (size_t s = 0; s < sessions_n; s++) {
		for (size_t i = 0; i < devices_n; i++) {
			if (strcmp(sessions[s].target, target) == 0 &&
			    has_lun(place->root, &devices[i], sessions[s].id, lun)) {
				memcpy(ret, devices[i].wwid, VOLUME_WWID_SIZE);
				return 0;
			}
		}
	}
	return -ENOENT;
}

int iscsi_wwid(const struct iscsi_place *place, const struct volume_iscsi *iscsi,
	       char ret[VOLUME_WWID_SIZE])
{
	return find_lun(place, iscsi->target, &iscsi->lun, ret);
}

int iscsi_any_wwid(const struct iscsi_place *place, const struct volume_iscsi *iscsi,
		   char ret[VOLUME_WWID_SIZE])
{
	return find_lun(place, iscsi->target, NULL, ret);
}
