/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/validate/fence_owner.h"

#include "tests/unit/unit.h"

#define UUID "4c4c4544-0042-3510-8052-b4c04f564433"

/* n1 and n2 have told their BMCs; n3 is a virtual machine, and n4 has told nothing. */
static json_t *hosts(void)
{
	return json_pack("[{s:s,s:[{s:s,s:s},{s:s,s:s}]},{s:s,s:[{s:s,s:s},{s:s,s:s}]},"
			 "{s:s,s:[{s:s,s:s}]},{s:s}]",
			 "node_name", "n1", "findings", "name", "bmc", "value", "192.0.2.11",
			 "name", "bmc", "value", "192.168.0.120",
			 "node_name", "n2", "findings", "name", "bmc", "value", "192.0.2.12",
			 "name", "bmc", "value", "192.168.0.120",
			 "node_name", "n3", "findings", "name", "machine-uuid", "value", UUID,
			 "node_name", "n4");
}

/* The node that owns the device which is to fence n1; "": unknown. */
static const char *owner(const json_t *all, const char *key, const char *value, const char *port,
			 const char *plug)
{
	json_t *params = json_pack("[{s:s,s:s},{s:s,s:s}]", "key", key, "value", value, "key",
				   "ipport", "value", port);
	struct fence_place place = fence_place_of(params, plug);
	const char *found = fence_owner(all, &place, "n1");

	json_decref(params);
	return found ? found : "";
}

static void test_owner(void)
{
	json_t *all = hosts();

	CU_ASSERT_STRING_EQUAL(owner(all, "ip", "192.0.2.11", "", ""), "n1");
	CU_ASSERT_STRING_EQUAL(owner(all, "ipaddr", "192.0.2.12", "623", ""), "n2");
	CU_ASSERT_STRING_EQUAL(owner(all, "ip", "192.0.2.13", "", ""), "");
	/* Both nodes report the same address for a card that was never set up. */
	CU_ASSERT_STRING_EQUAL(owner(all, "ip", "192.168.0.120", "", ""), "n1");
	/* Somebody passes on what comes to that port. */
	CU_ASSERT_STRING_EQUAL(owner(all, "ip", "192.0.2.12", "9002", ""), "");
	CU_ASSERT_STRING_EQUAL(owner(all, "ip", "192.0.2.99", "", "4C4C4544-0042-3510-8052-"
								  "B4C04F564433"), "n3");
	CU_ASSERT_STRING_EQUAL(owner(all, "ip", "192.0.2.99", "", "7"), "");
	json_decref(all);
	CU_ASSERT_STRING_EQUAL(owner(NULL, "ip", "192.0.2.11", "", ""), "");
}

/* As words of the command line have them. */
static void test_given(void)
{
	json_t *params = json_pack("{s:s,s:s}", "ip", "192.0.2.12", "plug", "4");
	struct fence_place place = fence_place_of(params, "");

	CU_ASSERT_STRING_EQUAL(place.address, "192.0.2.12");
	CU_ASSERT_STRING_EQUAL(place.port, "");
	CU_ASSERT_STRING_EQUAL(place.plug, "4");
	json_decref(params);
}

UNIT_MAIN("clusterctl/validate/fence_owner", { "owner", test_owner }, { "given", test_given })
