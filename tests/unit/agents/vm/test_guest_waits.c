/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which waits for memory and disks are counted for a guest, by the files of the kernel. */
#include "agents/vm/guest_waits.h"

#include <stdlib.h>

#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define SCOPE "/machine.slice/machine-qemu\\x2d1\\x2ddb1.scope"
#define GROUP "/sys/fs/cgroup" SCOPE
#define PRESSURE(us) "some avg10=0.00 total=" #us "\nfull avg10=0.00 total=1\n"
#define NFS(reads, writes)                                                                         \
	"device nas:/a mounted on /vms/my\\040nas with fstype nfs4 statvers=1.1\n"                 \
	"\t        READ: " reads " 0\n\t       WRITE: " writes " 0\n"                              \
	"\t     GETATTR: " reads " 0\n"

static struct scene {
	char root[FAKE_ROOT_SIZE];
	struct node_waits node;
	struct guest_waits guest;
	struct usage usage;
	uint64_t stalled_us;
	pid_t pid;
} scene;

static void put(const char *path, const char *text)
{
	fake_root_put(scene.root, path, text);
}

static void begin(const char *cgroup)
{
	scene = (struct scene){ .pid = 7 };
	fake_root_make(scene.root);
	put("/proc/7/cgroup", cgroup);
	put("/proc/self/mountinfo", "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"
				    "2 1 253:3 / /vms/my rw - gfs2 /dev/dm-3 rw\n"
				    "3 1 0:50 / /vms/my\\040nas rw - nfs4 nas:/a rw\n");
}

static void pass_second(void)
{
	node_waits_read(&scene.node, scene.root, scene.stalled_us, scene.node.at_ms + 1000);
	guest_waits_count(&scene.guest, &scene.node, scene.pid, &scene.usage);
}

static void end(void)
{
	storage_times_free(&scene.node.storage);
	fake_root_remove(scene.root);
}

static void have_open(int fd, const char *path, bool is_direct)
{
	_cleanup_(freep) char *link = mem_printf("/proc/7/fd/%d", fd);
	_cleanup_(freep) char *info = mem_printf("/proc/7/fdinfo/%d", fd);

	fake_root_link(scene.root, link, path);
	put(info, is_direct ? "pos:\t0\nflags:\t02140002\n" : "pos:\t0\nflags:\t02100002\n");
}

static void test_own_group(void)
{
	begin("0::" SCOPE "/libvirt/emulator\n");
	put(GROUP "/memory.pressure", PRESSURE(5000));
	pass_second();
	put(GROUP "/memory.pressure", PRESSURE(8000));
	put(GROUP "/io.pressure", PRESSURE(3500));
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.memory_wait_us, 3000);
	CU_ASSERT_EQUAL(scene.usage.io_wait_us, 500);
	put(GROUP "/memory.pressure", PRESSURE(90000));
	put(GROUP "/memory.events", "low 0\nhigh 0\nmax 4\n");
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.memory_wait_us, 3000);
	scene.pid++;
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.memory_wait_us, 0);
	end();
}

/* Neither the pressure file nor the process has the faults that KVM's workers complete. */
static void test_asynchronous_faults(void)
{
	begin("0::" SCOPE "/libvirt/emulator\n");
	put(GROUP "/memory.stat", "pgfault 7\npgmajfault 0\n");
	pass_second();
	put(GROUP "/memory.stat", "pgfault 7\npgmajfault 100\n");
	put("/proc/vmstat", "pgfault 9\npgmajfault 400\n");
	scene.stalled_us = 800000;
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.memory_wait_us, 200000);
	end();
}

static void test_shared_group(void)
{
	begin("4:memory:" SCOPE "\n0::/system.slice/libvirtd.service\n");
	put("/sys/fs/cgroup/system.slice/libvirtd.service/memory.pressure", PRESSURE(0));
	pass_second();
	put("/sys/fs/cgroup/system.slice/libvirtd.service/memory.pressure", PRESSURE(900000));
	put("/proc/vmstat", "pgmajfault 1\n");
	scene.stalled_us = 900000;
	scene.usage.major_faults = 1;
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.memory_wait_us, 10000);
	end();
}

static void test_block_device(void)
{
	begin("");
	have_open(2, "/var/log/db1.log", false);
	have_open(10, "/vms/my/a.raw", true);
	have_open(11, "/vms/my/b.raw", true);
	put("/proc/diskstats", " 8 1 sda1 0 0 0 0 0 0 0 0 0\n 253 3 dm-3 1 0 8 50 1 0 8 50 0\n");
	pass_second();
	put("/proc/diskstats", " 8 1 sda1 1 0 8 9 1 0 8 9 0\n 253 3 dm-3 3 0 24 150 3 0 24 350\n");
	scene.usage.read_bytes += 4096;
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.io_wait_us, 100000);
	/* Requests overlap, but nobody waits for more than all of the time. */
	put("/proc/diskstats", " 253 3 dm-3 3 0 24 150 4 0 32 9000 0\n");
	scene.usage.written_bytes += 4096;
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.io_wait_us, 1100000);
	/* The time has wrapped. */
	put("/proc/diskstats", " 253 3 dm-3 3 0 24 150 5 0 40 3 0\n");
	scene.usage.written_bytes += 4096;
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.io_wait_us, 1100000);
	end();
}

/* 5,000 requests of 0.2 ms fill the whole second, in the pressure file, too. */
static void test_busy_but_fast(void)
{
	begin("0::" SCOPE "/libvirt/emulator\n");
	have_open(10, "/vms/my/a.raw", true);
	put(GROUP "/io.pressure", PRESSURE(0));
	put("/proc/diskstats", " 253 3 dm-3 0 0 0 0 0 0 0 0 0\n");
	pass_second();
	put(GROUP "/io.pressure", PRESSURE(900000));
	put("/proc/diskstats", " 253 3 dm-3 5000 0 40000 1000 0 0 0 0 0\n");
	scene.usage.read_bytes += UINT64_C(5000) * 4096;
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.io_wait_us, 0);
	/* A device that completes nothing is not fast. */
	put(GROUP "/io.pressure", PRESSURE(1700000));
	scene.usage.read_bytes += 4096;
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.io_wait_us, 800000);
	end();
}

static void test_nfs(void)
{
	begin("");
	have_open(10, "/vms/my nas/a.raw (deleted)", true);
	put("/proc/self/mountstats", NFS("9 9 0 0 0 0 0 0", "9 9 0 0 0 0 0 0"));
	pass_second();
	put("/proc/self/mountstats", NFS("10 10 0 96 4000 1 2 100", "10 10 0 4000 96 1 2 500")
	    "device proc mounted on /proc with fstype proc\n");
	scene.usage.read_bytes += 4096;
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.io_wait_us, 300000);
	put("/proc/self/mountstats", NFS("900 900 0 96 8000 1 2 900", "10 10 0 4000 96 1 2 500"));
	scene.usage.read_bytes += 4096;
	pass_second();
	CU_ASSERT_EQUAL(scene.usage.io_wait_us, 300000);
	end();
}

UNIT_MAIN("agents/vm/guest_waits", { "own_group", test_own_group },
	  { "asynchronous_faults", test_asynchronous_faults },
	  { "shared_group", test_shared_group }, { "block_device", test_block_device },
	  { "busy_but_fast", test_busy_but_fast }, { "nfs", test_nfs })
