/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "agents/keys/deal.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

static void test_only_members_open_it(void)
{
	_cleanup_(freep) char *one = deal_random(DEAL_PRIVATE_BYTES), *offer = deal_offer_of(one);
	_cleanup_(freep) char *stranger = deal_random(DEAL_PRIVATE_BYTES);
	_cleanup_(freep) char *its_offer = deal_offer_of(stranger);
	json_auto_t *keys = json_pack("{ss}", "authkey", "0123"), *offers = json_pack("[s]", offer);
	json_auto_t *deal = deal_make(keys, offers), *opened = deal_open(deal, one);

	CU_ASSERT(json_equal(opened, keys));
	CU_ASSERT_PTR_NULL(deal_open(deal, stranger));
	json_object_set_new(json_array_get(json_object_get(deal, "shares"), 0), "key",
			    json_string(its_offer));
	CU_ASSERT_PTR_NULL(deal_open(deal, stranger));
}

/* With an offer of zeros, everybody could compute the share's key. */
static void test_bad_offers(void)
{
	_cleanup_(freep) char *zeros = mem_printf("%064d", 0);
	const char *const bad[] = { zeros, "", "abcd", "no digits" };
	json_auto_t *keys = json_object();

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		json_auto_t *offers = json_pack("[s]", bad[i]);

		CU_ASSERT_PTR_NULL(deal_make(keys, offers));
	}
}

UNIT_MAIN("agents/keys/deal",
	  { "only-members-open-it", test_only_members_open_it },
	  { "bad-offers", test_bad_offers })
