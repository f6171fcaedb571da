/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/fence_hints.h"

#include "base/cleanup.h"

#include <string.h>

#define IS_REACHED                                                                                 \
	"Check that the querying node can reach the device (address, port, network, firewall). " \
	"If the device is just slow, "
/* The agent itself gave up: more time for the whole call does not help. */
static const char is_reached[] = IS_REACHED
	"add it again with higher timeouts in the agent's parameters (login_timeout=, "
	"shell_timeout=, power_timeout=)";
static const char is_in_time[] = IS_REACHED
	"give it more time with clusterctl settings set fence.timeout_s";
static const char is_let_in[] =
	"Check the address, user name and password, and that the device allows this user to log in "
	"over this protocol (SSH, telnet, HTTPS, or IPMI over LAN on a BMC)";
static const char has_password[] =
	"Supply the password: use fence add with --ask-secret or --secret-stdin";

/* Source of what agents say: fail() and fail_usage() of fencing.py of fence-agents. */
static const struct {
	const char *said, *advice;
} table[] = {
	{ "plug status or plug is not available",
	  "Check the address, user name, password, privileges, the plug in --node NODE=PLUG, and "
	  "on a BMC lanplus=1 (IPMI 2.0): fence agents report this error if any of them is wrong" },
	{ "You have to set login password", has_password },
	{ "You have to enter password", has_password },
	{ "'-h' for usage",
	  "A parameter is missing, or has a value that the agent does not accept: see the agent's "
	  "manual page" },
	{ "You have to ", "A parameter is missing: see the agent's manual page" },
	{ "connect/login", is_let_in },
	{ "correct privileges",
	  "On the device, give this user permission to control power (on a BMC: OPERATOR)" },
	{ "Connection lost", is_reached },
	{ "timed out", is_reached },
	{ "Timed out", is_reached },
};

static const char is_of_node[] =
	"Check that the address, and the plug in --node NODE=PLUG, belong to that node";

/* By the key of a message of clusterd. */
static const struct {
	const char *key, *advice;
} messages[] = {
	{ "fence.late", is_in_time },
	{ "fence.no-answer", is_in_time },
	{ "fence.inherited-wrong", is_of_node },
	{ "fence.switches-other", is_of_node },
	{ "fence.wrong-machine", is_of_node },
};

const char *fence_hints_on_fencing(const char *message, const char *said)
{
	for (size_t i = 0; i < ARRAY_SIZE(messages); i++)
		if (strcmp(message, messages[i].key) == 0)
			return messages[i].advice;
	for (size_t i = 0; i < ARRAY_SIZE(table); i++)
		if (strstr(said, table[i].said))
			return table[i].advice;
	return NULL;
}

/* Source of what libvirt says: qemu_firmware.c, virtpm.c and domain_capabilities.c. */
static const struct {
	const char *said, *advice;
} starts[] = {
	{ "Unable to find any firmware to satisfy",
	  "The VM boots with UEFI, but the node has no matching firmware: run apt install ovmf on "
	  "the node" },
	{ "Unable to find 'swtpm",
	  "The VM has a TPM, but the node has no TPM emulator: run apt install swtpm swtpm-tools "
	  "on the node" },
	{ "could not find capabilities for domaintype=kvm",
	  "KVM is not available on the node: enable virtualization in its firmware (VT-x, AMD-V)" },
};

const char *fence_hints_on_starting(const char *said)
{
	for (size_t i = 0; i < ARRAY_SIZE(starts); i++)
		if (strstr(said, starts[i].said))
			return starts[i].advice;
	return NULL;
}

/* Source: virnetsocket.c of libvirt. Its error code is that of any failed system call. */
bool fence_hints_is_unreachable(const char *said)
{
	return strstr(said, "unable to connect to server");
}
