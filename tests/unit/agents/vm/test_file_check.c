/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the check of files with images that qemu-img has made. */
#include "agents/vm/file_check.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agents/vm/image_files.h"
#include "agents/vm/vm.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "process/run.h"
#include "image/parts.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"
#include "wire/message.h"

/* In memory, which is no storage that nodes share. */
static char top[] = "/dev/shm/file-check-XXXXXX";

static void shell(const char *script)
{
	_cleanup_(freep) char *line =
		mem_printf("set -e; cd %s; new() { qemu-img create -q \"$@\"; }; %s", top, script);
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = { .argv = &argv, .output_max = 4096, .errors_max = 4096 };

	argv_add_all(&argv, "/bin/sh", "-c", line, NULL);
	CU_ASSERT_EQUAL_FATAL(run_program(&run, NULL, 0, 60000, &result), 0);
	CU_ASSERT_FATAL(result.exited && result.status == 0);
}

static void begin(void)
{
	memcpy(top + strlen(top) - 6, "XXXXXX", 6);
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(top));
	shell("mkdir -p v/a v/t own; new -f raw own/base.raw 1M;"
	      "new -f qcow2 -F raw -b $PWD/own/base.raw v/t/middle.qcow2;"
	      "new -f qcow2 -F qcow2 -b ../t/middle.qcow2 v/a/top.qcow2;"
	      "new -f qcow2 -o data_file=$PWD/v/a/data.raw v/a/split.qcow2 1M");
}

static void end(void)
{
	shell("rm -r \"$PWD\"");
}

static char *own_deleted(void *context, uint64_t vm)
{
	return image_files_deleted(getpid());
}

/* Two VMs have that disk. expected: for each note its role, state, path and number of VMs. */
static void expect(const char *image, const char *expected)
{
	static const char *const roles[] = { "disk", "", "", "", "backing", "data" };
	static const char *const states[] = { "there", "missing", "replaced", "own" };
	_cleanup_(freep) char *volume = mem_printf("%s/v", top);
	_cleanup_(freep) char *path = mem_printf("%s/%s", top, image);
	_cleanup_(wire_freep) Wire__NodeFacts *facts = wire_new(&wire__node_facts__descriptor);
	Wire__NeededFile files[2], *list[] = { &files[0], &files[1] };
	_cleanup_(buf_free) struct buf text = { 0 };
	Wire__Watch watch = WIRE__WATCH__INIT;
	uint64_t vms[] = { 8, 7 };

	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		files[i] = (Wire__NeededFile)WIRE__NEEDED_FILE__INIT;
		files[i].vms = &vms[i];
		files[i].n_vms = 1;
		files[i].path = path;
		files[i].qcow2 = files[i].written = true;
	}
	watch.files = list;
	watch.n_files = ARRAY_SIZE(list);
	watch.shared_paths = &volume;
	watch.n_shared_paths = 1;
	file_check_run(&watch, own_deleted, NULL, facts);
	for (size_t i = 0; i < facts->n_files; i++) {
		const Wire__NeededFile *note = facts->files[i];

		CU_ASSERT(note->n_vms == 2 && note->vms[0] == 7 && note->vms[1] == 8);
		buf_printf(&text, "%s %s %s;", roles[note->role], states[note->found],
			   note->path + strlen(top) + 1);
	}
	CU_ASSERT_STRING_EQUAL(buf_str(&text), expected);
}

static void test_chains(void)
{
	begin();
	expect("v/a/top.qcow2", "backing own own/base.raw;");
	expect("v/a/split.qcow2", "");
	/* What a guest has written to a raw image is not taken for a header. */
	shell("new -f qcow2 -u -F raw -b /etc/passwd own/base.raw 1M");
	expect("v/a/top.qcow2", "backing own own/base.raw;");
	shell("rm own/base.raw v/a/data.raw");
	expect("v/a/top.qcow2", "backing missing own/base.raw;");
	expect("v/a/split.qcow2", "data missing v/a/data.raw;");
	shell("rm v/t/middle.qcow2 v/a/split.qcow2");
	expect("v/a/top.qcow2", "backing missing v/t/middle.qcow2;");
	expect("v/a/split.qcow2", "disk missing v/a/split.qcow2;");
	shell("new -f qcow2 -u -F qcow2 -b loop.qcow2 v/a/other.qcow2 1M;"
	      "mv v/a/other.qcow2 v/a/loop.qcow2");
	expect("v/a/loop.qcow2", "");
	/* A volume that is gone has not lost its files. */
	shell("mv v gone");
	expect("v/a/top.qcow2", "");
	end();
}

static void test_replaced(void)
{
	_cleanup_(freep) char *path = NULL;
	int fd;

	begin();
	path = mem_printf("%s/v/a/split.qcow2", top);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	expect("v/a/split.qcow2", "");
	shell("cp v/a/split.qcow2 v/a/copy; mv v/a/copy v/a/split.qcow2");
	expect("v/a/split.qcow2", "disk replaced v/a/split.qcow2;");
	close(fd);
	expect("v/a/split.qcow2", "");
	end();
}

/* NFS renames a file that is deleted while it is open. */
static void test_renamed(void)
{
	_cleanup_(freep) char *path = NULL;
	int fd;

	begin();
	path = mem_printf("%s/v/a/split.qcow2", top);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	CU_ASSERT_FALSE(image_files_holds_other(getpid(), path));
	shell("mv v/a/split.qcow2 v/a/.nfs01; cp v/a/.nfs01 v/a/split.qcow2");
	CU_ASSERT(image_files_holds_other(getpid(), path));
	shell("ln -f v/a/.nfs01 v/a/split.qcow2");
	CU_ASSERT_FALSE(image_files_holds_other(getpid(), path));
	close(fd);
	end();
}

/* So many VMs lack their disk, spread over so many volumes. Returns how many the report lists. */
static size_t report_losses(size_t n, size_t volumes, bool *ret_incomplete)
{
	_cleanup_(wire_freep) Wire__NodeFacts *facts = wire_new(&wire__node_facts__descriptor);
	_cleanup_(wire_freep) Wire__Watch *watch = wire_new(&wire__watch__descriptor);
	size_t listed = 0;

	watch->shared_paths = mem_new_array(char *, volumes);
	while (watch->n_shared_paths < volumes) {
		watch->shared_paths[watch->n_shared_paths] =
			mem_printf("%s/%zu", top, watch->n_shared_paths);
		watch->n_shared_paths++;
	}
	watch->files = mem_new_array(Wire__NeededFile *, n);
	for (size_t i = 0; i < n; i++) {
		Wire__NeededFile *file = wire_new(&wire__needed_file__descriptor);

		file->path = mem_printf("%s/gone/%zu.raw", watch->shared_paths[i % volumes], i);
		file->vms = mem_new(uint64_t);
		file->vms[file->n_vms++] = 1000000 + i;
		watch->files[watch->n_files++] = file;
	}
	file_check_run(watch, own_deleted, NULL, facts);
	CU_ASSERT_EQUAL(wire_check(&facts->base, NULL), 0);
	CU_ASSERT(protobuf_c_message_get_packed_size(&facts->base) <= FILE_CHECK_BYTES);
	*ret_incomplete = false;
	for (size_t i = 0; i < facts->n_files; i++) {
		listed += facts->files[i]->n_vms;
		*ret_incomplete |= !facts->files[i]->path[0];
	}
	return listed;
}

static void test_many_faults(void)
{
	bool is_incomplete;

	begin();
	shell("mkdir $(seq 0 59)");
	CU_ASSERT(report_losses(FILE_CHECK_MAX, 1, &is_incomplete) == FILE_CHECK_MAX);
	CU_ASSERT(report_losses(400, 3, &is_incomplete) == 400 && !is_incomplete);
	CU_ASSERT(report_losses(400, 60, &is_incomplete) < 400 && is_incomplete);
	end();
}

/* The check of the agents, which holds at every feature level. */
static void test_leave(void)
{
	static const char uuid[] = "00000000-0000-4000-8000-000000000001";
	_cleanup_(freep) char *xml = NULL, *volume = NULL, *own = NULL;
	char why[600] = "";

	begin();
	xml = mem_printf("<domain><devices><disk type='file'><driver type='qcow2'/><source "
			 "file='%s/v/a/top.qcow2'/><target dev='vda'/></disk></devices></domain>",
			 top);
	volume = mem_printf("%s/v", top);
	own = mem_printf("%s/own", top);
	CU_ASSERT_FALSE(image_files_can_leave(xml, uuid, (const char *[]){ volume }, 1, why,
					      sizeof(why)));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "own/base.raw of disk vda is local to this node"));
	CU_ASSERT(image_files_can_leave(xml, uuid, (const char *[]){ volume, own }, 2, why,
					sizeof(why)));
	end();
}

static struct job *jobs[4];
static size_t jobs_n;

int __wrap_pool_submit(struct pool *pool, enum pool_lane lane, struct job *job);
int __wrap_pool_submit(struct pool *pool, enum pool_lane lane, struct job *job)
{
	CU_ASSERT_FATAL(jobs_n < ARRAY_SIZE(jobs));
	jobs[jobs_n++] = job;
	return 0;
}

void __wrap_vm_facts_queue(struct agent *agent, bool fresh);
void __wrap_vm_facts_queue(struct agent *agent, bool fresh)
{
}

static void watch_kernel(struct agent *agent, const char *path)
{
	Wire__NeededFile file = WIRE__NEEDED_FILE__INIT, *list = &file;
	Wire__Watch watch = WIRE__WATCH__INIT;
	uint64_t vm = 7;

	file.vms = &vm;
	file.n_vms = 1;
	file.path = (char *)path;
	file.role = WIRE__NEEDED_FILE__ROLE__BOOT;
	watch.files = &list;
	watch.n_files = 1;
	vm_files_watch(agent, &watch);
}

static void finish_job(size_t i)
{
	jobs[i]->run(jobs[i], NULL);
	jobs[i]->free(jobs[i]);
}

/* The files on other volumes are still checked, and what the first check finds is outdated. */
static void test_hanging_mount(void)
{
	struct agent agent = { .lock = PTHREAD_MUTEX_INITIALIZER };

	watch_kernel(&agent, "/nonexistent/hangs");
	jobs[0]->late(jobs[0]);
	vm_files_check(&agent);
	CU_ASSERT_EQUAL(jobs_n, 1);
	watch_kernel(&agent, "/nonexistent/other");
	CU_ASSERT_EQUAL_FATAL(jobs_n, 2);
	finish_job(1);
	watch_kernel(&agent, "/nonexistent/hangs-too");
	jobs[2]->late(jobs[2]);
	watch_kernel(&agent, "/nonexistent/waits");
	CU_ASSERT_EQUAL(jobs_n, 3);
	finish_job(0);
	CU_ASSERT_STRING_EQUAL(agent.files.found->files[0]->path, "/nonexistent/other");
	finish_job(2);
	vm_files_check(&agent);
	CU_ASSERT_EQUAL_FATAL(jobs_n, 4);
	finish_job(3);
	CU_ASSERT_STRING_EQUAL(agent.files.found->files[0]->path, "/nonexistent/waits");
	wire_free(agent.files.found);
	wire_free(agent.files.wanted);
}

/* Offsets and lengths in a header may be anything. */
static void test_damaged_headers(void)
{
	uint8_t data[128] = "QFI\xfb\0\0\0\3";
	struct image_header header;

	CU_ASSERT_FALSE(image_header_parse(data, 72, &header));
	for (size_t at = 8; at < sizeof(data); at++) {
		data[at] = 0xff;
		CU_ASSERT_FATAL(image_header_parse(data, sizeof(data), &header));
		CU_ASSERT_PTR_NULL(header.backing);
		image_header_free(&header);
	}
}

UNIT_MAIN("agents/vm/file_check", { "chains", test_chains }, { "replaced", test_replaced },
	  { "renamed", test_renamed }, { "many faults", test_many_faults },
	  { "leave", test_leave }, { "hanging mount", test_hanging_mount },
	  { "damaged headers", test_damaged_headers })
