/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A new vm agent learns from the note whether a guest has handed over, and never wrongly. */
#include "migrate/libvirt/departure.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "migrate/libvirt/qemu_process.h"
#include "tests/unit/unit.h"

#define UUID "00000000-0000-0000-0000-000000000001"
#define AT "2026-01-31 10:20:30.123+0000: "
#define MIGRATED AT "shutting down, reason=migrated\n"

static char directory[32], log_path[64], record_path[64], note_path[96];
static const struct final_status mark = {
	.log = log_path, .record = record_path, .from = sizeof(MIGRATED) - 1, .pid = 1234
};

static pid_t qemu_pid; /* 0: the guest has no process */

int qemu_process_find(const char *uuid, pid_t *ret_pid)
{
	*ret_pid = qemu_pid;
	return qemu_pid ? 0 : -ESRCH;
}

static void append(const char *path, const char *text)
{
	FILE *file = fopen(path, "ae");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
}

/* The log has an earlier migration, and a new one of the guest with the id 7 begins. */
static void begin(void)
{
	snprintf(directory, sizeof(directory), "/tmp/departure-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	snprintf(log_path, sizeof(log_path), "%s/a guest.log", directory);
	snprintf(record_path, sizeof(record_path), "%s/a guest.xml", directory);
	snprintf(note_path, sizeof(note_path), "%s/" UUID, directory);
	departure_notes = directory;
	append(log_path, MIGRATED);
	departure_begin(UUID, 7, &mark);
	CU_ASSERT_FALSE(departure_is_confirmed(UUID));
}

static void end(void)
{
	departure_forget(UUID);
	CU_ASSERT_FALSE(departure_is_confirmed(UUID));
	unlink(log_path);
	unlink(record_path);
	CU_ASSERT_EQUAL(rmdir(directory), 0);
}

static void test_by_log(void)
{
	begin();
	append(log_path, AT "shutting down, reason=crashed\n");
	CU_ASSERT_FALSE(departure_is_confirmed(UUID));
	append(log_path, MIGRATED);
	CU_ASSERT_TRUE(departure_is_confirmed(UUID));
	append(log_path, AT "starting up libvirt version: 9.0.0\n");
	CU_ASSERT_FALSE(departure_is_confirmed(UUID));
	end();
}

static void test_by_record(void)
{
	begin();
	append(record_path,
	       "<domstatus pid='1234'><job async='migration out' phase='confirm3'/></domstatus>");
	CU_ASSERT_TRUE(departure_is_confirmed(UUID));
	end();
}

static void test_by_agent(void)
{
	begin();
	departure_confirm(UUID);
	CU_ASSERT_TRUE(departure_is_confirmed(UUID));
	/* libvirt lists a guest for a moment after its end. */
	departure_seen(UUID, 7);
	CU_ASSERT_TRUE(departure_is_confirmed(UUID));
	departure_seen(UUID, 8);
	CU_ASSERT_FALSE(departure_is_confirmed(UUID));
	/* Only a migration makes a note. */
	departure_confirm(UUID);
	CU_ASSERT_FALSE(departure_is_confirmed(UUID));
	end();
}

static void test_same_id(void)
{
	begin();
	departure_confirm(UUID);
	qemu_pid = mark.pid;
	departure_seen(UUID, 7);
	CU_ASSERT_TRUE(departure_is_confirmed(UUID));
	qemu_pid++;
	departure_seen(UUID, 7);
	CU_ASSERT_FALSE(departure_is_confirmed(UUID));
	qemu_pid = 0;
	end();
}

static void test_replaced(void)
{
	begin();
	departure_confirm(UUID);
	departure_begin(UUID, 7, &mark);
	CU_ASSERT_FALSE(departure_is_confirmed(UUID));
	departure_confirm(UUID);
	departure_begin(UUID, 7, &(struct final_status){ 0 });
	CU_ASSERT_FALSE(departure_is_confirmed(UUID));
	end();
}

static void test_cut_off(void)
{
	begin();
	for (off_t size = (off_t)(strlen(log_path) + strlen(record_path)); size >= 0; size--) {
		CU_ASSERT_EQUAL(truncate(note_path, size), 0);
		CU_ASSERT_FALSE(departure_is_confirmed(UUID));
	}
	end();
}

static void test_thaw(void)
{
	struct final_status stopped = mark;

	begin();
	stopped.pid = fork();
	CU_ASSERT_FATAL(stopped.pid >= 0);
	while (stopped.pid == 0)
		pause();
	kill(stopped.pid, SIGSTOP);
	waitpid(stopped.pid, NULL, WUNTRACED);
	departure_begin(UUID, 7, &stopped);
	/* The pid may belong to another program by now. */
	departure_thaw_all();
	CU_ASSERT_EQUAL(waitpid(stopped.pid, NULL, WCONTINUED | WNOHANG), 0);
	qemu_pid = stopped.pid;
	departure_thaw_all();
	CU_ASSERT_EQUAL(waitpid(stopped.pid, NULL, WCONTINUED | WNOHANG), stopped.pid);
	kill(stopped.pid, SIGKILL);
	waitpid(stopped.pid, NULL, 0);
	qemu_pid = 0;
	end();
}

UNIT_MAIN("migrate/libvirt/departure", { "by the log", test_by_log },
	  { "by the record", test_by_record }, { "by the agent", test_by_agent },
	  { "same id", test_same_id }, { "replaced", test_replaced }, { "cut off", test_cut_off },
	  { "thaw", test_thaw })
