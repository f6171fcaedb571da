/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests QEMU's TLS policy by what the real GnuTLS makes of it, and the limit without it. */
#include "migrate/tls_policy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <gnutls/gnutls.h>

#include "base/cleanup.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define ALLOWED "[global]\noverride-mode = allowlist\n[overrides]\n"

enum { TLS12 = 1, TLS13 = 2, AES128 = 4, AES256 = 8, CHACHA = 16, OLD = 32, BROKEN = 64 };

/* What QEMU's priorities leave. */
static int offered_here(void)
{
	gnutls_priority_t priority;
	const unsigned *list;
	int offered = 0;

	gnutls_global_deinit();
	if (gnutls_global_init() < 0 || gnutls_priority_init(&priority, "NORMAL", NULL) < 0)
		return BROKEN;
	for (int i = gnutls_priority_protocol_list(priority, &list); i-- > 0;)
		offered |= list[i] == GNUTLS_TLS1_2   ? TLS12
			   : list[i] == GNUTLS_TLS1_3 ? TLS13
			   : list[i] < GNUTLS_TLS1_2  ? OLD
						      : 0;
	for (int i = gnutls_priority_cipher_list(priority, &list); i-- > 0;)
		offered |= list[i] == GNUTLS_CIPHER_AES_128_GCM		? AES128
			   : list[i] == GNUTLS_CIPHER_AES_128_CCM	? AES128
			   : list[i] == GNUTLS_CIPHER_AES_256_GCM	? AES256
			   : list[i] == GNUTLS_CIPHER_CHACHA20_POLY1305 ? CHACHA
									: 0;
	return offered;
}

/* A process takes no policy back, so each gets one of its own. */
static int offered_with(const char *host)
{
	_cleanup_(buf_free) struct buf policy = { 0 };
	char root[FAKE_ROOT_SIZE], path[FAKE_ROOT_SIZE + 16];
	int status = 0;
	pid_t pid;

	tls_policy_make(host, &policy);
	fake_root_make(root);
	fake_root_put(root, "/policy", buf_str(&policy));
	snprintf(path, sizeof(path), "%s/policy", root);
	pid = fork();
	if (pid == 0) {
		setenv("GNUTLS_SYSTEM_PRIORITY_FILE", path, 1);
		_exit(offered_here());
	}
	waitpid(pid, &status, 0);
	fake_root_remove(root);
	return WIFEXITED(status) ? WEXITSTATUS(status) : BROKEN;
}

static void test_no_key_is_renewed(void)
{
	enum { ALL = AES128 | AES256 | CHACHA };
	static const struct {
		const char *host;
		int offered;
	} cases[] = {
		{ "", TLS12 | ALL },
		{ "# disabled-version = tls1.2\n[priorities]\nSYSTEM = NORMAL", TLS12 | ALL },
		{ "[overrides]\r\n  tls-disabled-cipher = AES-256-GCM\r\n",
		  TLS12 | AES128 | CHACHA },
		{ "[overrides]\nno setting\n[open\n; a = b\n", TLS12 | ALL },
		{ "[overrides]\nDisabled-Version=TLS1.2 \n", TLS13 | CHACHA },
		{ ALLOWED "enabled-version = TLS1.3\n", TLS13 | CHACHA },
		{ ALLOWED "enabled-version = TLS1.3\nenabled-version = TLS1.2\n", TLS12 | ALL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		int offered = offered_with(cases[i].host);

		if (offered != cases[i].offered)
			printf("case %zu: %d\n", i, offered);
		CU_ASSERT_EQUAL(offered, cases[i].offered);
	}
}

static void test_limit(void)
{
	const uint64_t gib = UINT64_C(1) << 30;

	CU_ASSERT_FALSE(tls_policy_limit_is_near(55 * gib, 100 << 20, 1000));
	CU_ASSERT_TRUE(tls_policy_limit_is_near(56 * gib, 0, 0));
	/* A fast link, and a long last copy, get there sooner. */
	CU_ASSERT_TRUE(tls_policy_limit_is_near(51 * gib, 3 * gib, 30));
	CU_ASSERT_FALSE(tls_policy_limit_is_near(30 * gib, gib, 300));
	CU_ASSERT_TRUE(tls_policy_limit_is_near(30 * gib, gib, 30000));
}

UNIT_MAIN("migrate/tls_policy", { "no key is renewed", test_no_key_is_renewed },
	  { "limit", test_limit })
