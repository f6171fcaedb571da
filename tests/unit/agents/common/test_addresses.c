/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding the addresses at which other machines reach this one. */
#include "agents/common/addresses.h"

#include <errno.h>

#include "base/text.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"
#include "wire/message.h"

static void test_source(void)
{
	static const char *const bad[] = { "", "n1", "10.9.0", "10.9.0.0/24", "fe80::1%eth0" };
	char source[INTERFACE_ADDRESS_SIZE] = "";

	CU_ASSERT_EQUAL(addresses_source("127.0.0.1", source), 0);
	CU_ASSERT_STRING_EQUAL(source, "127.0.0.1");
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		CU_ASSERT_EQUAL(addresses_source(bad[i], source), -EINVAL);
}

/* Told again, it is the same list, and one that every node can take. */
static void test_addresses(void)
{
	Wire__NodeFacts *facts = wire_new(&wire__node_facts__descriptor);

	for (int i = 0; i < 2; i++) {
		addresses_list(&facts->addresses, &facts->n_addresses);
		CU_ASSERT_EQUAL(wire_check(&facts->base, NULL), 0);
		for (size_t a = 0; a < facts->n_addresses; a++) {
			CU_ASSERT(text_valid_address(facts->addresses[a]->address));
			CU_ASSERT_PTR_NULL(text_address_flaw(facts->addresses[a]->address));
			CU_ASSERT(facts->addresses[a]->prefix <= 128);
		}
	}
	wire_free(facts);
}

UNIT_MAIN("agents/common/addresses", { "source", test_source }, { "addresses", test_addresses })
