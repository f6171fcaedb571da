/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/image.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <libnbd.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/bypass.h"
#include "base/mem.h"
#include "file/file.h"
#include "image/qemu_img.h"
#include "process/run.h"

enum { LISTEN_FD = 3, ERRORS_MAX = 400 };
#define EXTENTS_STEP (UINT32_MAX / BACKUP_CLUSTER * BACKUP_CLUSTER) /* NBD has 32 bits for it */

#define CONTEXT_DEPTH "qemu:allocation-depth"
#define CONTEXT_BITMAP "qemu:dirty-bitmap:"

static json_t *file_node(const char *path)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_DIRECT | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	bool is_device = stat(path, &st) == 0 && S_ISBLK(st.st_mode);

	return json_pack("{ss ss ss s{sb}}", "driver", is_device ? "host_device" : "file",
			 "filename", path, "locking", "off", "cache", "direct", fd >= 0);
}

static json_t *bypassing_node(const char *path)
{
	_cleanup_(freep) char *overlay = backup_bypass_overlay(path);

	return json_pack("{ss s{ss ss ss} s{ss so}}", "driver", "qcow2", "file", "driver", "file",
			 "filename", overlay, "locking", "off", "backing", "driver", "raw", "file",
			 file_node(path));
}

char *backup_image_name(const struct backup_layer *layers, size_t n, bool is_complete)
{
	_cleanup_(freep) char *text = NULL;
	json_t *node = is_complete ? json_null() : NULL;
	bool bypasses = false;

	while (n-- > 0) {
		const char *path = layers[n].path;

		bypasses |= backup_bypass_exists(path);
		if (strcmp(layers[n].format, "qcow2") != 0) {
			json_decref(node);
			node = NULL;
		}
		node = json_pack("{ss sb so so*}", "driver", layers[n].format, "force-share", true,
				 "file", bypasses ? bypassing_node(path) : file_node(path),
				 "backing", node);
		if (!node)
			return NULL;
	}
	text = json_dumps(node, JSON_COMPACT);
	json_decref(node);
	return text ? mem_printf("json:%s", text) : NULL;
}

/* ---------------------------------------------------------------- the server */

/* qemu-nbd takes only a socket that listens. Its name is gone before anybody else can use it. */
static int connect_pair(int *ret_listener, int *ret_client)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	char directory[] = "/tmp/clusterd-nbd.XXXXXX";
	int r = 0;

	if (!mkdtemp(directory))
		return -errno;
	snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket", directory);
	*ret_listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	*ret_client = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (*ret_listener < 0 || *ret_client < 0 ||
	    bind(*ret_listener, (struct sockaddr *)&address, sizeof(address)) < 0 ||
	    listen(*ret_listener, 1) < 0 ||
	    connect(*ret_client, (struct sockaddr *)&address, sizeof(address)) < 0)
		r = -errno;
	unlink(address.sun_path);
	rmdir(directory);
	return r;
}

static void __attribute__((noreturn))
become_server(const struct argv *words, int listener, int errors_fd, pid_t parent)
{
	char pid[32], fds[] = "LISTEN_FDS=1", locale[] = "LC_ALL=C.UTF-8";
	/* glibc would map and clear fresh pages for each request. */
	char heap[] = "MALLOC_MMAP_THRESHOLD_=16777216", trim[] = "MALLOC_TRIM_THRESHOLD_=67108864";
	char *environment[] = { pid, fds, locale, heap, trim, NULL };
	sigset_t blocked;

	snprintf(pid, sizeof(pid), "LISTEN_PID=%d", (int)getpid());
	/* qemu-nbd would end with the terminal, which its caller may outlive. */
	sigemptyset(&blocked);
	sigaddset(&blocked, SIGHUP);
	sigprocmask(SIG_SETMASK, &blocked, NULL);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() == parent && dup2(errors_fd, STDOUT_FILENO) >= 0 &&
	    dup2(errors_fd, STDERR_FILENO) >= 0 && dup2(listener, LISTEN_FD) >= 0 &&
	    fcntl(LISTEN_FD, F_SETFD, 0) == 0) {
		close_range(LISTEN_FD + 1, ~0U, 0);
		execvpe(words->items[0], argv_items(words), environment);
		dprintf(STDERR_FILENO, "qemu-nbd (package qemu-utils) cannot be run");
	}
	_exit(127);
}

const char *backup_image_reason(const char *said)
{
	const char *end = strstr(said, "}': ");

	return end ? end + strlen("}': ") : said;
}

int backup_image_fail(const struct backup_image *image, struct buf *why)
{
	char said[4096] = "";
	int error = nbd_get_errno() ?: EIO;
	ssize_t n = pread(image->errors_fd, said, sizeof(said) - 1, 0);

	if (error == ENOSPC && image->is_written)
		return backup_fail_at(why, -error, image->label);
	for (ssize_t i = 0; i < n; i++)
		if (said[i] < ' ' || said[i] > '~')
			said[i] = ' ';
	return backup_fail(why, -EIO, "%s cannot be %s: %.*s", image->label,
			   image->is_written ? "written" : "read", ERRORS_MAX,
			   n > 0 ? backup_image_reason(said) : strerror(error));
}

static int serve(struct backup_image *image, const struct argv *words, const char *bitmap,
		 struct buf *why)
{
	_cleanup_(freep) char *context = bitmap ? mem_printf(CONTEXT_BITMAP "%s", bitmap) : NULL;
	_cleanup_(closep) int listener = -1, client = -1;
	pid_t parent = getpid();
	int r = connect_pair(&listener, &client);
	int64_t size;

	image->errors_fd = memfd_create("qemu-nbd", MFD_CLOEXEC);
	image->nbd = nbd_create();
	if (r == 0 && (image->errors_fd < 0 || !image->nbd || (image->pid = fork()) < 0))
		r = -errno ?: -ENOMEM;
	if (r < 0)
		return backup_fail(why, r, "qemu-nbd cannot be started with a socket in /tmp: %s",
				   strerror(-r));
	if (image->pid == 0)
		become_server(words, listener, image->errors_fd, parent);
	closep(&listener);
	if (nbd_add_meta_context(image->nbd, LIBNBD_CONTEXT_BASE_ALLOCATION) < 0 ||
	    nbd_add_meta_context(image->nbd, context ?: CONTEXT_DEPTH) < 0 ||
	    nbd_connect_socket(image->nbd, fcntl(client, F_DUPFD_CLOEXEC, 0)) < 0 ||
	    (size = nbd_get_size(image->nbd)) < 0)
		return backup_image_fail(image, why);
	image->size = (uint64_t)size;
	if (image->size > BACKUP_DISK_MAX)
		return backup_fail(why, -EFBIG, "%s is larger than %" PRIu64 " TiB", image->label,
				   BACKUP_DISK_MAX >> 40);
	return 0;
}

static struct backup_image *image_new(const char *label, bool is_written)
{
	struct backup_image *image = mem_new(struct backup_image);

	image->errors_fd = -1;
	image->label = mem_strdup(label);
	image->is_written = is_written;
	return image;
}

static int open_for_reading(const char *name, const char *label, const char *bitmap,
			    const char *object, struct backup_image **ret, struct buf *why)
{
	_cleanup_(backup_image_freep) struct backup_image *image = image_new(label, false);
	_cleanup_(argv_free) struct argv words = { 0 };
	int r;

	if (!name)
		return backup_fail(why, -EILSEQ, "the path of %s is not UTF-8", label);
	argv_add_all(&words, "qemu-nbd", "--read-only", "--allocation-depth", NULL);
	if (bitmap)
		argv_addf(&words, "--bitmap=%s", bitmap);
	if (object)
		argv_add_all(&words, "--object", object, NULL);
	argv_add(&words, name);
	r = serve(image, &words, bitmap, why);
	if (r == 0)
		*ret = steal_ptr(image);
	return r;
}

int backup_image_open(const char *name, const char *label, const char *bitmap,
		      struct backup_image **ret, struct buf *why)
{
	return open_for_reading(name, label, bitmap, NULL, ret, why);
}

int backup_image_open_with(const char *name, const char *label, const char *object,
			   struct backup_image **ret, struct buf *why)
{
	return open_for_reading(name, label, NULL, object, ret, why);
}

int backup_image_run(const struct argv *words, const char *path, const char *done, struct buf *why)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	const struct run run = { .argv = words, .errors_max = ERRORS_MAX + 4096,
				 .death_signal = SIGKILL };
	int r = run_program(&run, NULL, 0, RUN_FOREVER, &result);

	if (r < 0)
		return backup_fail(why, r, "qemu-img cannot be run: %s", strerror(-r));
	if (result.exited && result.status == 0)
		return 0;
	if (strstr(buf_str(&result.errors), "No space left"))
		return backup_fail_at(why, -ENOSPC, path);
	return backup_fail(why, -EIO, "%s cannot be %s: %.*s", path, done,
			   (int)strcspn(buf_str(&result.errors), "\n"), buf_str(&result.errors));
}

int backup_image_make(const char *path, const char *backing, uint64_t size, struct buf *why)
{
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct qemu_img_new image = { path, "qcow2", size, .options = "compat=1.1",
					    .cluster_bytes = BACKUP_CLUSTER,
					    .unopened_backing = *backing ? backing : NULL };
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0)
		return backup_fail_at(why, -errno, path);
	close(fd);
	qemu_img_create(&words, QEMU_IMG_SEARCHED, &image);
	return backup_image_run(&words, path, "created", why);
}

int backup_image_grow(const char *name, const char *path, const char *object, uint64_t size,
		      struct buf *why)
{
	_cleanup_(argv_free) struct argv words = { 0 };

	argv_add_all(&words, "qemu-img", "resize", "-q", "-f", "qcow2", NULL);
	if (object)
		argv_add_all(&words, "--object", object, NULL);
	argv_add_all(&words, "--", name, NULL);
	argv_addf(&words, "%" PRIu64, size);
	return backup_image_run(&words, path, "enlarged", why);
}

int backup_image_create(const char *path, const char *backing, uint64_t size,
			struct backup_image **ret, struct buf *why)
{
	int r = backup_image_make(path, backing, size, why);

	return r < 0 ? r : backup_image_reopen(path, ret, why);
}

int backup_image_reopen(const char *path, struct backup_image **ret, struct buf *why)
{
	return backup_image_reopen_as(path, "qcow2", ret, why);
}

struct writing {
	const char *name, *format, *cache, *discard, *object;
};

static int reopen_with(const char *path, struct writing how, struct backup_image **ret,
		       struct buf *why)
{
	_cleanup_(backup_image_freep) struct backup_image *image = image_new(path, true);
	_cleanup_(argv_free) struct argv words = { 0 };
	int r;

	argv_add_all(&words, "qemu-nbd", "--format", how.format, "--cache", how.cache, "--discard",
		     how.discard, NULL);
	if (how.object)
		argv_add_all(&words, "--object", how.object, NULL);
	argv_add(&words, how.name);
	r = serve(image, &words, NULL, why);
	if (r == 0)
		*ret = steal_ptr(image);
	return r;
}

static const char *best_cache(const char *path)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);

	return fd >= 0 ? "none" : "writeback";
}

int backup_image_reopen_as(const char *path, const char *format, struct backup_image **ret,
			   struct buf *why)
{
	return reopen_with(path, (struct writing){ path, format, best_cache(path), "ignore" }, ret,
			   why);
}

int backup_image_reopen_cached(const char *path, struct backup_image **ret, struct buf *why)
{
	return reopen_with(path, (struct writing){ path, "qcow2", "writeback", "unmap" }, ret, why);
}

int backup_image_edit(const char *name, const char *path, const char *object,
		      struct backup_image **ret, struct buf *why)
{
	const struct writing how = { name, "qcow2", best_cache(path), "unmap", object };

	return reopen_with(path, how, ret, why);
}

int backup_image_finish(struct backup_image *image, struct buf *why)
{
	int status = -1, r;

	if (nbd_flush(image->nbd, 0) < 0 || nbd_shutdown(image->nbd, 0) < 0)
		return backup_image_fail(image, why);
	while (waitpid(image->pid, &status, 0) < 0 && errno == EINTR)
		;
	image->pid = 0;
	if (status != 0)
		return backup_image_fail(image, why);
	r = file_sync(image->label);
	return r < 0 ? backup_fail_at(why, r, image->label) : 0;
}

void backup_image_free(struct backup_image *image)
{
	if (!image)
		return;
	if (image->pid > 0) {
		kill(image->pid, SIGKILL);
		waitpid(image->pid, NULL, 0);
	}
	nbd_close(image->nbd);
	closep(&image->errors_fd);
	free(image->label);
	free(image);
}

/* ---------------------------------------------------------------- extents */

uint64_t backup_clusters_in(uint64_t bytes)
{
	return (bytes + BACKUP_CLUSTER - 1) / BACKUP_CLUSTER;
}

uint8_t *backup_clusters_new(uint64_t size)
{
	return mem_array(size / BACKUP_CLUSTER / 8 + 1, 1);
}

void backup_clusters_put(uint8_t *clusters, uint64_t index)
{
	clusters[index / 8] |= (uint8_t)(1 << index % 8);
}

void backup_clusters_add(uint8_t *clusters, uint64_t offset, uint64_t bytes)
{
	for (uint64_t k = offset / BACKUP_CLUSTER; k * BACKUP_CLUSTER < offset + bytes; k++)
		backup_clusters_put(clusters, k);
}

bool backup_clusters_has(const uint8_t *clusters, uint64_t index)
{
	return clusters[index / 8] & 1 << index % 8;
}

uint64_t backup_clusters_next(const uint8_t *clusters, uint64_t from, uint64_t end)
{
	static const uint8_t none[512];

	while (from < end && !backup_clusters_has(clusters, from)) {
		bool skips = from % (8 * sizeof(none)) == 0 && end - from >= 8 * sizeof(none) &&
			     memcmp(clusters + from / 8, none, sizeof(none)) == 0;

		from += skips ? 8 * sizeof(none) : 1;
	}
	return from;
}

struct marking {
	enum backup_extents which;
	uint8_t *clusters;
	uint64_t size, reached, depth;
};

static int mark_extents(void *data, const char *context, uint64_t offset, uint32_t *entries,
			size_t n, int *error)
{
	static const char *const contexts[] = { LIBNBD_CONTEXT_BASE_ALLOCATION, CONTEXT_BITMAP,
						CONTEXT_DEPTH };
	struct marking *marking = data;

	if (strncmp(context, contexts[marking->which], strlen(contexts[marking->which])) != 0)
		return 0;
	for (size_t i = 0; i + 1 < n && offset < marking->size; i += 2) {
		uint64_t left = marking->size - offset, state = entries[i + 1];
		uint64_t end = offset + (entries[i] < left ? entries[i] : left);
		bool is_so = marking->which == BACKUP_EXTENTS_DATA ? !(state & LIBNBD_STATE_ZERO)
			     : marking->which == BACKUP_EXTENTS_DIRTY
				     ? state & 1
				     : state && state <= marking->depth;

		if (is_so)
			backup_clusters_add(marking->clusters, offset, end - offset);
		marking->reached = offset = end;
	}
	return 0;
}

static int mark_all(struct backup_image *image, struct marking marking,
		    const struct backup_progress *progress, struct buf *why)
{
	const nbd_extent_callback callback = { .callback = mark_extents, .user_data = &marking };

	while (marking.reached < image->size) {
		uint64_t at = marking.reached, left = image->size - at;

		if (nbd_block_status(image->nbd, left < EXTENTS_STEP ? left : EXTENTS_STEP, at,
				     callback, 0) < 0)
			return backup_image_fail(image, why);
		if (marking.reached <= at)
			return backup_fail(why, -EIO,
					   "qemu-nbd did not report which blocks of %s are "
					   "allocated",
					   image->label);
		backup_progress_step(progress, 0);
	}
	return 0;
}

int backup_image_mark(struct backup_image *image, enum backup_extents which, uint8_t *clusters,
		      const struct backup_progress *progress, struct buf *why)
{
	return mark_all(image, (struct marking){ which, clusters, image->size, 0, 1 }, progress,
			why);
}

int backup_image_mark_top(struct backup_image *image, size_t n, uint8_t *clusters,
			  const struct backup_progress *progress, struct buf *why)
{
	return mark_all(image, (struct marking){ BACKUP_EXTENTS_TOP, clusters, image->size, 0, n },
			progress, why);
}
