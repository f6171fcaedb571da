/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/fence_hints.h"

#include "base/cleanup.h"

#include <string.h>

#define IS_REACHED                                                                                 \
	"Check that the node which asked reaches the device: address, port, network, firewall; if "\
	"the device is only slow, "
/* The agent itself gave up: more time for the whole call does not help. */
static const char is_reached[] = IS_REACHED
	"add it anew with higher limits among the agent's own parameters (login_timeout=, "
	"shell_timeout=, power_timeout=)";
static const char is_in_time[] = IS_REACHED
	"clusterctl settings set fence.timeout_s gives it more time";
static const char is_let_in[] =
	"Check address, user name and password, and whether the device lets this user in that way "
	"(SSH, telnet, HTTPS; on a BMC IPMI over LAN)";
static const char has_password[] =
	"Give the password: fence add has --ask-secret and --secret-stdin for that";

/* Source of what agents say: fail() and fail_usage() of fencing.py of fence-agents. */
static const struct {
	const char *said, *advice;
} table[] = {
	{ "plug status or plug is not available",
	  "Check address, user name, password and privileges, on a BMC also lanplus=1 (IPMI 2.0), "
	  "and the plug of --node NODE=PLUG: agents say this of all of them" },
	{ "You have to set login password", has_password },
	{ "You have to enter password", has_password },
	{ "'-h' for usage",
	  "A parameter is missing, or has a value that the agent does not take: its manual page "
	  "has them all" },
	{ "You have to ", "A parameter is missing: the agent's manual page has them all" },
	{ "connect/login", is_let_in },
	{ "correct privileges",
	  "Give that user of the device the right to switch power (on a BMC: OPERATOR)" },
	{ "Connection lost", is_reached },
	{ "timed out", is_reached },
	{ "Timed out", is_reached },
};

static const char is_of_node[] =
	"Check the address and the plug of --node NODE=PLUG: they must be those of that node";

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
	  "It boots by UEFI, and the node has no firmware for that: apt install ovmf there" },
	{ "Unable to find 'swtpm",
	  "It has a TPM, and the node has no program that plays one: apt install swtpm swtpm-tools "
	  "there" },
	{ "could not find capabilities for domaintype=kvm",
	  "The node has no KVM: switch virtualization on in its firmware (VT-x, AMD-V)" },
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
