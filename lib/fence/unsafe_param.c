/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/unsafe_param.h"

#include <ctype.h>
#include <stddef.h>

#include "base/cleanup.h"

static const struct {
	const char *name, *when;
} lies[] = {
	/* fence_virsh, _vbox, _hpblade, _bladecenter, _cisco_ucs, _hds_cb, _zvmip */
	{ "missing_as_off", "when its plug is not found, as after it was renamed or moved" },
	/* fence_azure_arm */
	{ "network_fencing", "when only its network is cut, and its VMs run on" },
	/* fence_aws_vpc_net, which is refused as a whole, too */
	{ "ignore_instance_state", "when only its network is cut, and its VMs run on" },
};

/* The same in older and newer versions of fence-agents, which know both. */
static const char *const names[][2] = {
	{ "ipaddr", "ip" },
	{ "login", "username" },
	{ "passwd", "password" },
	{ "passwd_script", "password_script" },
	{ "port", "plug" },
	{ "secure", "ssh" },
	{ "sudo", "use_sudo" },
	{ "cmd_prompt", "command_prompt" },
};

static char param_fold_char(char c)
{
	return c == '-' ? '_' : (char)tolower((unsigned char)c);
}

static bool param_names_equal(const char *a, const char *b)
{
	while (*a && param_fold_char(*a) == param_fold_char(*b)) {
		a++;
		b++;
	}
	return !*a && !*b;
}

const char *fence_param_risk(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(lies); i++)
		if (param_names_equal(name, lies[i].name))
			return lies[i].when;
	return NULL;
}

static const char *newer_name(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (param_names_equal(name, names[i][0]))
			return names[i][1];
	return name;
}

bool fence_param_same(const char *a, const char *b)
{
	return param_names_equal(newer_name(a), newer_name(b));
}
