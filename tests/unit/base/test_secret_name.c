/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which names count as those of secrets. */
#include "base/secret_name.h"

#include <string.h>

#include "base/cleanup.h"
#include "tests/unit/unit.h"

static void test_names(void)
{
	static const struct {
		const char *name;
		bool secret;
	} cases[] = {
		{ "password", true },
		{ "passwd", true },
		{ "PASSWD", true },
		{ "pass", true },
		{ "pw", true },
		{ "snmp_auth_passwd", true },
		{ "snmp_priv_passwd", true },
		{ "secret", true },
		{ "client_secret", true },
		{ "token", true },
		{ "session_token", true },
		{ "apikey", true },
		{ "kg", true },
		{ "hexadecimal_kg", true },
		{ "psk", true },
		{ "key", true },
		{ "pin", true },
		{ "passphrase", true },
		{ "community", true },
		{ "password_script", false },
		{ "passwd-script", false },
		{ "snmp_priv_passwd_script", false },
		{ "identity_file", false },
		{ "secret_file", false },
		{ "username", false },
		{ "ip", false },
		{ "port", false },
		{ "compass", false },
		{ "pacing", false },
		{ "plug", false },
		{ "", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		if (secret_name(cases[i].name, strlen(cases[i].name)) != cases[i].secret)
			CU_FAIL(cases[i].name);
}

UNIT_MAIN("base/secret_name", { "names", test_names })
