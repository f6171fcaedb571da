/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding a running guest's network cards as interfaces of its node. */
#include "domain/nics.h"

#include <stdlib.h>
#include <string.h>

#include "tests/unit/data.h"
#include "tests/unit/unit.h"

static void test_live(void)
{
	_cleanup_(buf_free) struct buf xml = { 0 };
	struct domain_nic *cards;

	data_read("domain/full.live.xml", &xml);
	/* The third one is of the kind user, which is no interface of the node. */
	CU_ASSERT_EQUAL_FATAL(domain_cards(buf_str(&xml), xml.len, &cards), 2);
	CU_ASSERT_STRING_EQUAL(cards[0].interface, "vnet2");
	CU_ASSERT_STRING_EQUAL(cards[1].interface, "vnet3");
	CU_ASSERT_FALSE(cards[0].direct);
	free(cards);
}

static void test_others(void)
{
	static const char direct[] = "<domain><devices><interface type='direct'>"
				     "<target dev='macvtap0'/></interface>"
				     "<interface type='bridge'><target dev='sixteen-and-more'/>"
				     "</interface></devices></domain>";
	struct domain_nic *cards;

	CU_ASSERT_EQUAL_FATAL(domain_cards(direct, strlen(direct), &cards), 1);
	CU_ASSERT(cards[0].direct);
	free(cards);
	CU_ASSERT_EQUAL(domain_cards("<pool/>", 7, &cards), 0);
	free(cards);
}

UNIT_MAIN("domain/nics", { "live", test_live }, { "others", test_others })
