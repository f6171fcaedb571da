/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/disk_server.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "backup/chain.h"
#include "base/mem.h"
#include "process/clock.h"
#include "process/run.h"

enum { SERVE_MS = 120000, ERRORS_MAX = 32 * 1024, LOOK_MS = 20 };

static int explain_server(struct disk_server *server, struct buf *why)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	const char *said;

	run_finish(steal_ptr(server->process), NULL, 0, 1, &result);
	said = result.errors.len ? buf_str(&result.errors) : "it did not respond in time";
	said = backup_image_reason(said);
	return backup_fail(why, -EIO, "qemu-nbd failed to export the disk: %.*s",
			   (int)strcspn(said, "\n"), said);
}

bool disk_server_is_needed(const struct backup_point *point)
{
	for (size_t i = 0; i < point->n_disks; i++) {
		_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
		_cleanup_(buf_free) struct buf why = { 0 };

		if (backup_chain_read(point, point->disks[i].target, &chain, &why) < 0 ||
		    backup_chain_needs_source(&chain))
			return true;
	}
	return false;
}

int disk_server_start(struct disk_server *server, const struct backup_point *point, size_t index,
		      const char *directory, bool allows_writes, struct buf *why)
{
	_cleanup_(freep) char *pid_file = mem_printf("%s/%zu.pid", directory, index);
	_cleanup_(backup_source_free) struct backup_source source = { 0 };
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct run run = { .argv = &words, .errors_max = ERRORS_MAX, .is_private = true,
				 .death_signal = SIGKILL };
	const uint64_t end_ms = clock_ms() + SERVE_MS;
	int r = backup_chain_read(point, point->disks[index].target, &chain, why);

	*server = (struct disk_server){ .socket = mem_printf("%s/%zu.sock", directory, index) };
	if (r == 0 && backup_chain_needs_source(&chain))
		r = backup_chain_source(&chain, &source, why);
	if (r < 0)
		return r;
	argv_add_all(&words, "qemu-nbd", allows_writes ? "--snapshot" : "--read-only",
		     "--persistent", "--format=qcow2", "--socket", server->socket, "--pid-file",
		     pid_file, NULL);
	if (source.object)
		argv_add_all(&words, "--object", source.object, NULL);
	argv_add_all(&words, "--", source.name ?: chain.images[0], NULL);
	r = run_start(&run, &server->process);
	if (r < 0)
		return backup_fail(why, r, "qemu-nbd cannot be started: %s", strerror(-r));
	/* qemu-nbd writes that file when it has opened the image and listens. */
	while (unlink(pid_file) < 0) {
		if (clock_ms() > end_ms || run_has_ended(server->process))
			return explain_server(server, why);
		clock_sleep(LOOK_MS);
	}
	return 0;
}

void disk_server_stop(struct disk_server *server)
{
	run_drop(steal_ptr(server->process));
	if (server->socket)
		unlink(server->socket);
	free(steal_ptr(server->socket));
}
