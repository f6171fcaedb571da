/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/hook/tls_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/arrival_options.h"
#include "migrate/tls_policy.h"

#define HOST_POLICY "/etc/gnutls/config"

enum { POLICY_MAX = 256 * 1024, POLICY_MODE = 0644, FOLDER_MODE = 0755 };

static int policy_read(const char *path, struct buf *out)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), r;
	ssize_t n;

	if (fd < 0)
		return -errno;
	n = read(fd, buf_reserve(out, POLICY_MAX), POLICY_MAX);
	r = n < 0 ? -errno : n == POLICY_MAX ? -EFBIG : 0;
	close(fd);
	out->len = r < 0 ? 0 : (size_t)n;
	out->data[out->len] = '\0';
	return r;
}

/* GnuTLS goes on without a word if QEMU's user cannot read the file. */
static bool policy_is_there(const char *path, const struct buf *policy)
{
	_cleanup_(buf_free) struct buf present = { 0 };
	struct stat file;

	return stat(path, &file) == 0 && (file.st_mode & ACCESSPERMS) == POLICY_MODE &&
	       policy_read(path, &present) == 0 && strcmp(buf_str(&present), buf_str(policy)) == 0;
}

/* A cluster without migration.tls need not have the folder. */
static void make_folders(const char *root)
{
	static const char *const folders[] = { "/etc/pki", DOMAIN_TLS_POLICY_DIR };

	for (size_t i = 0; i < ARRAY_SIZE(folders); i++) {
		_cleanup_(freep) char *path = mem_printf("%s%s", root, folders[i]);

		if (mkdir(path, FOLDER_MODE) == 0)
			chmod(path, FOLDER_MODE);
	}
}

/* Several guests may arrive at once. The file is compared at each arrival, so it needs no sync. */
static int policy_replace(const char *path, const struct buf *policy)
{
	_cleanup_(freep) char *next = mem_printf("%s.XXXXXX", path);
	int fd = mkostemp(next, O_CLOEXEC), r = 0;

	if (fd < 0)
		return -errno;
	errno = ENOSPC;
	if (write(fd, policy->data, policy->len) != (ssize_t)policy->len ||
	    fchmod(fd, POLICY_MODE) < 0 || rename(next, path) < 0) {
		r = -errno;
		unlink(next);
	}
	close(fd);
	return r;
}

bool hook_tls_file_write(const char *root, char *ret_why, size_t why_size)
{
	_cleanup_(freep) char *host_path = mem_printf("%s" HOST_POLICY, root);
	_cleanup_(freep) char *path = mem_printf("%s" DOMAIN_TLS_POLICY_FILE, root);
	_cleanup_(buf_free) struct buf host = { 0 }, policy = { 0 };
	int r = policy_read(host_path, &host);

	if (r < 0 && r != -ENOENT) {
		snprintf(ret_why, why_size,
			 "the destination cannot read its TLS policy " HOST_POLICY " (%s): fix "
			 "that file", strerror(-r));
		return false;
	}
	tls_policy_make(buf_str(&host), &policy);
	if (policy_is_there(path, &policy))
		return true;
	make_folders(root);
	r = policy_replace(path, &policy);
	if (r < 0)
		snprintf(ret_why, why_size,
			 "the destination cannot write " DOMAIN_TLS_POLICY_FILE " (%s), without "
			 "which a large migration crashes QEMU: make that directory writable",
			 strerror(-r));
	return r == 0;
}
