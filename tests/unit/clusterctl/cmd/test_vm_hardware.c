/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm set memory= and vcpus=, vm disk, vm nic: what is asked of the daemon, and files for disks. */
#include "base/mem.h"
#include "clusterctl/cli/exit_status.h"
#include "clusterctl/cli/subprocess.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define SAYS(text) { OK("{\"op\":0,\"text\":\"" text "\"}") }

static void test_size(void)
{
	static const struct scene scenes[] = {
		{ .line = "vm set web1 memory=4G",
		  .script = { { "{\"do\":\"vm-size\",\"name\":\"web1\",\"memory_mib\":4096,"
				"\"next_start\":false}", SAYS("web1 has 4096 MiB of memory") } },
		  .err = "web1 has 4096 MiB of memory\n" },
		{ .line = "vm set web1 vcpus=2/8 memory=1G/4G --next-start",
		  .script = { { "{\"do\":\"nodes\"}", { OK("[]") } },
			      { "{\"do\":\"vm-size\",\"vcpus\":2,\"vcpus_max\":8,"
				"\"memory_mib\":1024,\"memory_max_mib\":4096,"
				"\"next_start\":true}", SAYS("so it is") } },
		  .err = "so it is\n" },
		{ .line = "vm set web1 vcpus=99",
		  .script = { { "{\"do\":\"nodes\"}", { OK("[{\"facts\":{\"cpus\":2}}]") } },
			      { "{\"do\":\"vm-size\",\"vcpus\":99}", SAYS("so it is") } },
		  .err = "Warning: no node has more than 2 CPUs, so 99" },
		{ .line = "vm set web1 owners=all",
		  .script = { { "{\"do\":\"nodes\"}", { OK(NODES) } },
			      { "{\"command\":{\"vm_set\":{\"changes\":[{\"key\":\"owners\","
				"\"value\":\"\"}]}}}", SAYS("so it is") } },
		  .err = "so it is\n" },
		{ .line = "vm add - --set owners=all --plan",
		  .input = "<domain/>",
		  .script = { { "{\"do\":\"nodes\"}", { OK(NODES) } },
			      { "{\"do\":\"vm-add\",\"possible_owners\":[]}", SAYS("so it is") } },
		  .err = "so it is\n" },
		{ .line = "vm set web1 owners=n1 n2",
		  .exit = 2,
		  .err = "separate values with commas, without spaces: owners=n1,n2\n" },
		{ .line = "vm set web1 memory=4096", .exit = 1,
		  .err = "memory must look like 4G, or" },
		{ .line = "vm set web1 memory=4G/1G", .exit = 1, .err = "not '4G/1G'" },
		{ .line = "vm set web1 vcpus=0", .exit = 1,
		  .err = "vcpus must look like 2, or 2/8" },
		{ .line = "vm set web1 memory=4G ha=no", .exit = 2,
		  .err = "in a separate command" },
		{ .line = "vm set web1 ha=no --next-start", .exit = 2,
		  .err = "take effect immediately" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

static void test_devices(void)
{
	static const struct scene scenes[] = {
		{ .line = "vm disk add web1 data1:b.qcow2 --target vdc --readonly",
		  .script = { { "{\"do\":\"volumes\"}",
				{ OK("[{\"name\":\"data\",\"target\":\"/nonexistent/a\"},"
				     "{\"name\":\"data1\",\"target\":\"/nonexistent/b\"}]") } },
			      { "{\"do\":\"vm-disk-add\",\"source\":\"/nonexistent/b/b.qcow2\","
				"\"format\":\"qcow2\",\"target\":\"vdc\",\"readonly\":true}",
				SAYS("web1 has the disk vdc") } },
		  .err = "web1 has the disk vdc\n" },
		{ .line = "vm disk add web1 data2:b.qcow2",
		  .script = { { "{\"do\":\"volumes\"}", { OK("[]") } } },
		  .exit = 3,
		  .err = "there is no volume 'data2'" },
		{ .line = "vm disk add web1 b.qcow2", .exit = 1, .err = "VOLUME:FILE" },
		{ .line = "vm disk remove web1 vdb --next-start",
		  .script = { { "{\"do\":\"vm-disk-remove\",\"target\":\"vdb\","
				"\"next_start\":true}", SAYS("done") } },
		  .err = "done\n" },
		{ .line = "vm nic add web1 bridge=br0 --model e1000e",
		  .script = { { "{\"do\":\"vm-nic-add\",\"bridge\":\"br0\",\"model\":\"e1000e\"}",
				SAYS("done") } },
		  .err = "done\n" },
		{ .line = "vm nic add web1 br0",
		  .script = { { "{\"do\":\"vm-nic-add\",\"bridge\":\"br0\"}", SAYS("done") } },
		  .err = "done\n" },
		{ .line = "vm nic add web1 switch=br0", .exit = 2, .err = "unknown key 'switch'" },
		{ .line = "vm nic set web1 br0", .exit = 2, .err = "like bridge=br0" },
		{ .line = "vm nic set web1 vlan=1 vlan=2", .exit = 2, .err = "given twice" },
		{ .line = "vm nic set web1 52-54-00-12-34-56 link=down",
		  .script = { { "{\"do\":\"vm-nic-set\",\"mac\":\"52:54:00:12:34:56\","
				"\"link\":\"down\"}", SAYS("done") } },
		  .err = "done\n" },
		{ .line = "vm nic remove web1 52:54:00:12:34:56",
		  .script = { { "{\"do\":\"vm-nic-remove\",\"mac\":\"52:54:00:12:34:56\"}",
				SAYS("done") } },
		  .err = "done\n" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

static void write_file(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	CU_ASSERT_EQUAL(write(fd, text, 8), 8);
	close(fd);
}

#define NO_VOLUMES { "{\"do\":\"volumes\"}", { OK("[]") } }

/* A file that is there is never written over, and what stands in it is not believed. */
static void test_files(void)
{
	_cleanup_(freep) char *raw = NULL, *qcow2 = NULL, *none = NULL, *again = NULL, *odd = NULL;

	fake_daemon_set_up();
	raw = mem_printf("%s/a.raw", fake_daemon_directory);
	qcow2 = mem_printf("vm disk add web1 %s", raw);
	none = mem_printf("vm disk add web1 %s/none.raw", fake_daemon_directory);
	again = mem_printf("vm disk add web1 %s --size 1G", raw);
	odd = mem_printf("vm disk add web1 %s --format raw", raw);
	write_file(raw, "QFI\xfb....");
	fake_daemon_play(&(struct scene){ .line = qcow2, .exit = 2, .err = "looks like qcow2" });
	fake_daemon_play(&(struct scene){ .line = none, .exit = 1,
					  .err = "to create it, specify a size, such as --size "
						 "20G" });
	fake_daemon_play(&(struct scene){ .line = again, .script = { NO_VOLUMES }, .exit = 1,
					  .err = "already exists" });
	fake_daemon_play(&(struct scene){
		.line = odd,
		.script = { { "{\"do\":\"vm-disk-add\",\"plan\":true}", SAYS("") }, NO_VOLUMES,
			    { "{\"do\":\"jobs\"}", { OK("[]") } },
			    { "{\"do\":\"vms\"}", { OK("[]") } },
			    { "{\"do\":\"status\"}", { OK("{}") } },
			    { "{\"do\":\"vm-disk-add\",\"format\":\"raw\"}", SAYS("done") } },
		.err = "done\n" });
	CU_ASSERT_EQUAL(access(raw, F_OK), 0);
	unlink(raw);
}

/* One that was made for a disk that the cluster does not take is gone again. */
static void test_made(void)
{
	_cleanup_(freep) char *path = NULL, *line = NULL;
	struct stat file;

	if (!subprocess_is_there("qemu-img"))
		return;
	fake_daemon_set_up();
	path = mem_printf("%s/new.raw", fake_daemon_directory);
	line = mem_printf("vm disk add web1 %s --size 1M", path);
	fake_daemon_play(&(struct scene){
		.line = line,
		.script = { NO_VOLUMES,
			    { "{\"do\":\"vm-disk-add\"}", { NO("busy", "it is being moved") } } },
		.exit = 1,
		.err = "it is being moved" });
	CU_ASSERT_EQUAL(access(path, F_OK), -1);
	/* The first time it may have been done. */
	fake_daemon_play(&(struct scene){
		.line = line,
		.script = { NO_VOLUMES,
			    { "{\"do\":\"vm-disk-add\"}", { HANG_UP } },
			    { "{\"do\":\"vm-disk-add\"}", { NO("no-quorum", "no quorum") } } },
		.exit = EXIT_UNKNOWN,
		.err = "the change may or may not have been made" });
	CU_ASSERT_EQUAL(access(path, F_OK), 0);
	unlink(path);
	fake_daemon_play(&(struct scene){
		.line = line,
		.script = { NO_VOLUMES,
			    { "{\"do\":\"vm-disk-add\",\"format\":\"raw\"}", SAYS("done") } },
		.err = "done\n" });
	CU_ASSERT_EQUAL(stat(path, &file), 0);
	CU_ASSERT_EQUAL(file.st_size, 1024 * 1024);
	unlink(path);
}

#define CARD(n, more) "{\"mac\":\"52:54:00:00:00:0" n "\",\"kind\":\"bridge\"," more "}"
#define ON_BR0 "\"source\":\"br0\",\"queues\":1,\"mtu\":0"
#define EDITED(pending)                                                                            \
	{ "{\"do\":\"vms\"}",                                                                      \
	  { OK("[{\"name\":\"a\",\"pending_restart\":" pending ",\"essence\":{\"nics\":["          \
	       CARD("1", "\"source\":\"br1\",\"queues\":4,\"mtu\":9000") "," CARD("2", ON_BR0)     \
	       "]},\"live\":{\"nics\":[" CARD("1", ON_BR0) "," CARD("3", ON_BR0) "]}}]") } },      \
	{ "{\"do\":\"dumpxml\"}",                                                                  \
	  { OK("{\"xml\":\"<domain><devices><interface type='bridge'><model type='virtio'/>"       \
	       "<mac address='52:54:00:00:00:01'/><source bridge='br1'/><driver queues='4'/>"      \
	       "<mtu size='9000'/></interface></devices></domain>\"}") } }
#define TABLE(pending) EDITED(pending), { "{\"do\":\"status\"}", { OK("{}") } }

static void test_pending_cards(void)
{
	static const struct scene scenes[] = {
		{ .line = "vm nic list", .script = { TABLE("true") },
		  .out = "br0     -  up       -       1    -  bridge=br1 queues=4 mtu=9000\n" },
		{ .line = "vm nic list", .script = { TABLE("true") },
		  .out = "  added\na   52:54:00:00:00:03" },
		{ .line = "vm nic list", .script = { TABLE("true") }, .out = "  removed\n" },
		{ .line = "vm nic list", .script = { TABLE("false") }, .out = "4  9000\n",
		  .not_out = "NEXT START" },
		{ .line = "vm nic list --json", .script = { EDITED("true") },
		  .out = "\n    \"mtu\": 9000,\n", .not_out = "00:03" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

UNIT_MAIN("clusterctl/cmd/vm_hardware", { "size", test_size }, { "devices", test_devices },
	  { "files", test_files }, { "made", test_made }, { "pending cards", test_pending_cards })
