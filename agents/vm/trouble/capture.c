/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request that captures a guest that hangs: a screenshot, and a core of its memory. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "agents/vm/trouble/capture_files.h"
#include "agents/vm/vm.h"
#include "base/buf.h"
#include "base/mem.h"
#include "process/clock.h"

/* The guest chooses the size of its screen. */
enum { SCREEN_MAX = 32 * 1024 * 1024, SCREEN_CHUNK = 64 * 1024 };

static bool receive_screen(virStreamPtr stream, int fd)
{
	_cleanup_(freep) char *chunk = mem_new_array(char, SCREEN_CHUNK);
	size_t size = 0;
	int n;

	while ((n = virStreamRecv(stream, chunk, SCREEN_CHUNK)) > 0) {
		size += (size_t)n;
		if (size > SCREEN_MAX || write(fd, chunk, (size_t)n) != n)
			return false;
	}
	return n == 0 && virStreamFinish(stream) == 0;
}

/* The name of its file; NULL: there is none, as of a guest without a video card. */
static const char *capture_screen(virConnectPtr conn, virDomainPtr domain, const char *directory)
{
	virStreamPtr stream = virStreamNew(conn, 0);
	_cleanup_(freep) char *type = stream ? virDomainScreenshot(domain, stream, 0, 0) : NULL;
	const char *name = type && strcmp(type, "image/png") == 0 ? "screen.png" : "screen.ppm";
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);
	int fd = type ? open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600) : -1;
	bool is_whole = fd >= 0 && receive_screen(stream, fd);

	if (fd >= 0)
		close(fd);
	if (type && !is_whole) {
		virStreamAbort(stream);
		unlink(path);
	}
	if (stream)
		virStreamFree(stream);
	return is_whole ? name : NULL;
}

/* One core at a time, or each would count on the same free space. */
static bool dump_begin(struct agent *agent, struct guest *guest)
{
	bool may;

	pthread_mutex_lock(&agent->lock);
	may = !agent->dumping && !guest->jobs;
	agent->dumping |= may;
	guest->jobs += may;
	pthread_mutex_unlock(&agent->lock);
	return may;
}

static void dump_end(struct agent *agent, struct guest *guest)
{
	pthread_mutex_lock(&agent->lock);
	agent->dumping = false;
	guest->jobs--;
	pthread_mutex_unlock(&agent->lock);
}

/* NULL, or why there is no core. libvirt pauses the guest meanwhile. */
static const char *dump_core(virDomainPtr domain, const char *directory, uint64_t memory_mib)
{
	_cleanup_(freep) char *path = mem_printf("%s/core", directory);
	struct statvfs space;
	const char *why;

	if (statvfs(directory, &space) < 0)
		return strerror(errno);
	why = capture_core_refused(memory_mib, (uint64_t)space.f_bavail * space.f_frsize >> 20,
				   (uint64_t)space.f_blocks * space.f_frsize >> 20);
	if (why)
		return why;
	if (virDomainCoreDumpWithFormat(domain, path, VIR_DOMAIN_CORE_DUMP_FORMAT_RAW,
					VIR_DUMP_MEMORY_ONLY) < 0) {
		unlink(path);
		return connection_error();
	}
	/* libvirt may have given the file to the user of QEMU; its directory is closed anyway. */
	if (chown(path, geteuid(), getegid()) == 0)
		chmod(path, 0600);
	return NULL;
}

static void capture_into(struct request *request, virConnectPtr conn, virDomainPtr domain,
			 const char *directory, struct buf *out)
{
	const char *screen = capture_screen(conn, domain, directory);
	const char *no_core = "another dump was being written, or the VM was being migrated";

	if (!atomic_load(&request->answered) && dump_begin(request->agent, request->guest)) {
		no_core = dump_core(domain, directory, request->body->capture->memory_mib);
		dump_end(request->agent, request->guest);
	}
	if (rmdir(directory) == 0)
		buf_printf(out, "no screenshot");
	else
		buf_printf(out, "%s has %s%s%s", directory, screen ? screen : "",
			   screen && !no_core ? " and " : "", no_core ? "" : "core");
	if (no_core)
		buf_printf(out, "; no core dump: %s", no_core);
}

void vm_do_capture(struct request *request, struct libvirt_connection *link)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(buf_free) struct buf text = { 0 };
	_cleanup_(freep) char *directory = NULL;
	char why[VM_WHY_SIZE];
	virConnectPtr conn;
	int r = agent_connect(request->agent, link, &conn, why);

	if (r == 0)
		r = connection_domain(conn, request->guest->uuid, &domain);
	if (r < 0) {
		request_finish(request, link, WIRE__AGENT_REPLY__CODE__FAILED,
			       r == -ENOTCONN ? why : connection_error(), NULL);
		return;
	}
	r = capture_directory_make(CAPTURE_ROOT, request->body->domain->name, clock_wall_ms(),
				   &directory);
	if (r < 0)
		buf_printf(&text, "nothing: " CAPTURE_ROOT ": %s",
			   r == -EPERM ? "it must be owned by root and have mode 0700"
				       : strerror(-r));
	else
		capture_into(request, conn, domain, directory, &text);
	heartbeat_doubt(request->agent, request->guest);
	request_finish(request, link,
		       r < 0 ? WIRE__AGENT_REPLY__CODE__FAILED : WIRE__AGENT_REPLY__CODE__OK,
		       buf_str(&text), NULL);
}
