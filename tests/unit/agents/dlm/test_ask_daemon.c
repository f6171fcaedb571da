/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the program that answers dlm_controld's fence requests. */
#include "agents/dlm/ask_daemon.h"

#include <poll.h>
#include <pthread.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/dlm/wake_controld.h"

#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static void test_input(void)
{
	static const struct {
		const char *input;
		uint32_t node; /* 0: none */
	} cases[] = {
		{ "node=2\nfail_time=1700000000\n", 2 },
		{ "fail_time=17\nnode=12", 12 },
		{ "fail_time=17\n", 0 },
		{ "node=0\n", 0 },
		{ "node=2x\n", 0 },
		{ "node=\n", 0 },
		{ "", 0 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		uint32_t node = 0;

		CU_ASSERT_EQUAL(dlm_read_node(cases[i].input, &node), cases[i].node != 0);
		CU_ASSERT_EQUAL(node, cases[i].node);
	}
}

static void test_judge(void)
{
	static const struct {
		const char *reply;
		bool yes;
		const char *why;
	} cases[] = {
		{ "{\"fenced\":true,\"text\":\"x\"}", true, "" },
		{ "{\"id\":1,\"ok\":true,\"data\":{\"fenced\":true}}", true, "" },
		{ "{\"fenced\":false,\"text\":\"n2 may still write\"}", false,
		  "n2 may still write" },
		{ "{\"ok\":false,\"error\":{\"code\":\"x\",\"text\":\"no quorum\"}}", false,
		  "no quorum" },
		{ "{\"ok\":false,\"fenced\":true}", false, "cannot be parsed" },
		{ "{\"fenced\":1}", false, "cannot be parsed" },
		{ "{\"fenced\":\"true\"}", false, "cannot be parsed" },
		{ "{\"fenced\":tr", false, "cannot be parsed" },
		{ "", false, "cannot be parsed" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char why[DLM_WHY_SIZE] = "";

		CU_ASSERT_EQUAL(dlm_judge(cases[i].reply, strlen(cases[i].reply), why),
				cases[i].yes);
		CU_ASSERT_PTR_NOT_NULL(strstr(why, cases[i].why));
	}
}

static void test_no_daemon(void)
{
	char why[DLM_WHY_SIZE] = "";

	CU_ASSERT(!dlm_ask("/nowhere/operator.sock", 2, 20, 5, why));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "is not responding"));
}

/* A daemon that has no proof at first. */
static void *serve(void *context)
{
	static const char *const replies[] = { "{\"fenced\":false,\"text\":\"not yet\"}", "garbage",
					       "{\"fenced\":true}" };
	int listener = *(int *)context;

	for (size_t i = 0; i < ARRAY_SIZE(replies); i++) {
		char request[200] = "";
		int fd = accept(listener, NULL, NULL);

		CU_ASSERT(recv(fd, request, sizeof(request) - 1, 0) > 0);
		CU_ASSERT_PTR_NOT_NULL(strstr(request, "\"do\":\"fenced\",\"node\":7"));
		CU_ASSERT(send(fd, replies[i], strlen(replies[i]), MSG_NOSIGNAL) > 0);
		close(fd);
	}
	return NULL;
}

static void test_waits(void)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	char root[FAKE_ROOT_SIZE], why[DLM_WHY_SIZE] = "";
	pthread_t thread;
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);

	fake_root_make(root);
	snprintf(address.sun_path, sizeof(address.sun_path), "%s/s", root);
	CU_ASSERT_EQUAL_FATAL(bind(fd, (struct sockaddr *)&address, sizeof(address)), 0);
	CU_ASSERT_EQUAL_FATAL(listen(fd, 4), 0);
	CU_ASSERT_EQUAL_FATAL(pthread_create(&thread, NULL, serve, &fd), 0);
	CU_ASSERT(dlm_ask(address.sun_path, 7, 60000, 1, why));
	pthread_join(thread, NULL);
	close(fd);
	fake_root_remove(root);
}

/* A client that connects finds that the process has ended. */
static void test_wakes(void)
{
	static const char door[] = "\0dlmc_sock";
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	socklen_t len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + sizeof(door));
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), status = -1, visitor;
	struct pollfd p = { .fd = fd, .events = POLLIN };
	pid_t pid;

	memcpy(address.sun_path, door, sizeof(door));
	if (bind(fd, (struct sockaddr *)&address, len) != 0) {
		close(fd);
		return; /* a real dlm_controld is here, or this test a second time */
	}
	CU_ASSERT_EQUAL_FATAL(listen(fd, 4), 0);
	pid = fork();
	if (pid == 0) {
		dlm_wake_at_end();
		_exit(7);
	}
	CU_ASSERT_EQUAL(poll(&p, 1, 60000), 1);
	CU_ASSERT_EQUAL(waitpid(pid, &status, WNOHANG), pid);
	CU_ASSERT(WIFEXITED(status) && WEXITSTATUS(status) == 7);
	visitor = accept(fd, NULL, NULL);
	CU_ASSERT_EQUAL(read(visitor, &status, sizeof(status)), 0);
	close(visitor);
	close(fd);
}

UNIT_MAIN("agents/dlm/ask_daemon", { "input", test_input }, { "judge", test_judge },
	  { "no daemon", test_no_daemon }, { "waits for proof", test_waits },
	  { "wakes dlm_controld", test_wakes })
