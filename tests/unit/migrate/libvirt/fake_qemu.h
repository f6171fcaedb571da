/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A real process that looks like a QEMU in /proc. */
#ifndef TESTS_UNIT_MIGRATE_LIBVIRT_FAKE_QEMU_H
#define TESTS_UNIT_MIGRATE_LIBVIRT_FAKE_QEMU_H

#include <string.h>
#include <unistd.h>

#include "migrate/libvirt/qemu_process.h"
#include "tests/unit/unit.h"

/*
 * A guest with one emulated CPU that stands still. how has any of these words: "disk", it may write
 * to one; "slow", the CPU's thread has used 30 ms; "busy", it has used 300 ms; "-incoming", it came
 * from elsewhere.
 */
static inline pid_t start_guest(const char *uuid, const char *how,
				struct qemu_process_vcpus *ret_vcpus)
{
	/* An open file description lock for reading, of byte 101 (write_lock.h). */
	static const char text[] = "import fcntl, struct, sys, threading, time\n"
				   "if 'disk' in sys.argv[5]:\n"
				   "    file = open(sys.executable)\n"
				   "    lock = struct.pack('hhqqi4x', 0, 0, 101, 1, 0)\n"
				   "    fcntl.fcntl(file, 37, lock)\n"
				   "def guest():\n"
				   "    used = max(.03 * ('slow' in sys.argv[5]),\n"
				   "               .3 * ('busy' in sys.argv[5]))\n"
				   "    while time.thread_time() < used:\n"
				   "        pass\n"
				   "    open('/proc/thread-self/comm', 'w').write('CPU 0/TCG')\n"
				   "    time.sleep(600)\n"
				   "threading.Thread(target=guest).start()\n";
	pid_t pid = fork(), found = 0;

	if (pid == 0) {
		execlp("python3", "python3", "-c", text, "-name", "guest=x", "-uuid", uuid, how,
		       strstr(how, "-incoming") ? "-incoming" : "", NULL);
		_exit(127);
	}
	for (int i = 0; i < 6000 && (qemu_process_find(uuid, &found) < 0 ||
				     qemu_process_vcpus_read(found, ret_vcpus) < 0);
	     i++)
		usleep(10000);
	CU_ASSERT_EQUAL_FATAL(found, pid);
	return pid;
}

#endif
