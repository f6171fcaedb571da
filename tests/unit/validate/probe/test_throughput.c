/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This machine sends data to itself, in a network of its own where that can be had. */
#include "validate/probe/probe.h"

#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/unit/unit.h"
#include "validate/ports.h"

enum { GUEST_PORT = 49200 };

/* Somebody else may run this test at the same time. */
static void be_alone(void)
{
	struct ifreq loopback = { .ifr_name = "lo", .ifr_flags = IFF_UP };
	int fd;

	if (geteuid() != 0 || unshare(CLONE_NEWNET) < 0)
		return;
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	CU_ASSERT_EQUAL_FATAL(ioctl(fd, SIOCSIFFLAGS, &loopback), 0);
	close(fd);
}

static int listen_as_guest(void)
{
	const struct sockaddr_in at = { .sin_family = AF_INET, .sin_port = htons(GUEST_PORT),
					.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	CU_ASSERT_EQUAL_FATAL(bind(fd, (const void *)&at, sizeof(at)), 0);
	CU_ASSERT_EQUAL_FATAL(listen(fd, 1), 0);
	return fd;
}

static void measure(uint16_t port, struct findings *ret)
{
	const struct probe_place place = { "/nonexistent", "/tmp", 1 };
	struct probe_port memory = { "127.0.0.1", ports[PORT_MEMORY].use, port };
	const struct probe_peer next = { .name = "n2", .ports = &memory, .ports_n = 1 };

	probe_speed(&place, &next, ret);
}

/* The QEMU that waits for a guest there would take whoever calls first for that guest. */
static void test_guest(void)
{
	_cleanup_(findings_free) struct findings found = { 0 };
	struct pollfd called = { .events = POLLIN };

	be_alone();
	called.fd = listen_as_guest();
	measure(GUEST_PORT, &found);
	CU_ASSERT_EQUAL(poll(&called, 1, 0), 0);
	CU_ASSERT_PTR_NOT_NULL_FATAL(findings_value(&found, "speed"));
	CU_ASSERT_TRUE(strtoul(findings_value(&found, "speed"), NULL, 10) > 0);
	close(called.fd);
}

/* Nor when somebody has given VMs the port that is meant for this. */
static void test_taken(void)
{
	_cleanup_(findings_free) struct findings found = { 0 };

	measure(ports[PORT_SPEED].first, &found);
	CU_ASSERT_STRING_EQUAL(findings_value(&found, "speed"),
			       "not measured, VMs use TCP port 16523");
}

UNIT_MAIN("validate/probe/throughput", { "guest", test_guest }, { "taken", test_taken })
