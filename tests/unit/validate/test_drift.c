/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is said of a node that is otherwise than when it was validated, and what is not. */
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "messages/released.h"
#include "tests/unit/unit.h"
#include "validate/drift.h"

/* "qemu = 8.2.0; bridge br0 = MTU 1500, no VLAN". */
static void fill(struct findings *findings, const char *facts)
{
	while (*facts) {
		char fact[1000], name[40], of[80] = "";
		const char *value;
		size_t len = strcspn(facts, ";");
		int end = 0;

		snprintf(fact, sizeof(fact), "%.*s", (int)len, facts);
		facts += len + strspn(facts + len, "; ");
		value = strstr(fact, " = ");
		CU_ASSERT_PTR_NOT_NULL_FATAL(value);
		CU_ASSERT_EQUAL_FATAL(sscanf(fact, "%39s%n", name, &end), 1);
		if (fact + end < value)
			snprintf(of, sizeof(of), "%.*s", (int)(value - fact) - end - 1,
				 fact + end + 1);
		findings_add(findings, name, of, "%s", value + 3);
	}
}

static void expect(const char *then, const char *now, const char *words)
{
	_cleanup_(findings_free) struct findings a = { 0 }, b = { 0 }, changes = { 0 };
	_cleanup_(buf_free) struct buf said = { 0 };

	fill(&a, then);
	fill(&b, now);
	drift_compare(&a, &b, &changes);
	for (size_t i = 0; i < changes.n; i++) {
		CU_ASSERT_TRUE(strlen(changes.items[i].value) <= 250);
		buf_printf(&said, "%s%s", i ? "; " : "", changes.items[i].value);
	}
	if (strcmp(buf_str(&said), words) != 0) {
		printf("'%s', then '%s': '%s'\n", then, now, buf_str(&said));
		CU_FAIL("words");
	}
}

static void test_values(void)
{
	expect("qemu = 7.2.9; kernel = 6.1.0-28", "qemu = 8.2.0; kernel = 6.1.0-28",
	       "QEMU 8.2.0 (was 7.2.9)");
	expect("bridge br0 = MTU 1500, no VLAN", "bridge br0 = MTU 9000, no VLAN",
	       "bridge of br0: MTU 9000, no VLAN (was MTU 1500, no VLAN)");
	expect("kvm = yes; unit corosync = yes", "kvm = no; unit corosync = it is disabled",
	       "KVM: no; start at boot of corosync: it is disabled");
	/* What was amiss then, and no more, is no reason to look. */
	expect("unit corosync = it is disabled", "unit corosync = yes", "");
}

static void test_unknown(void)
{
	expect("qemu = 7.2.9", "kernel = 6.1", "");
	expect("", "qemu = 7.2.9; bridges = br0", "");
	/* What changes by itself. */
	expect("space /var/log = 900; swap = 1", "space /var/log = 20; swap = 90", "");
	CU_ASSERT_FALSE(drift_counts("space"));
	CU_ASSERT_TRUE(drift_counts("qemu"));
}

static void test_amounts(void)
{
	expect("ram = 64000 MiB", "ram = 63990 MiB", "");
	expect("ram = 64000 MiB", "ram = 60000 MiB", "memory: less than 64000 MiB");
	/* After the next boot, the same words. */
	expect("ram = 64000 MiB", "ram = 59999 MiB", "memory: less than 64000 MiB");
	/* One of 64 modules. */
	expect("ram = 1031800 MiB", "ram = 1015672 MiB", "memory: less than 1031800 MiB");
	expect("huge-pages = 0 MiB", "huge-pages = 2 MiB", "huge pages: more than 0 MiB");
	expect("huge-pages = 0 MiB", "huge-pages = 0 MiB", "");
}

static void test_names(void)
{
	expect("bridges = br0 br7", "bridges = br0", "bridge br7 is gone");
	expect("bridges = br0 br7 br8", "bridges = br0 br70",
	       "bridge br7 is gone; bridge br8 is gone; bridge br70 is new");
	expect("networks = default", "networks = ", "network default is gone");
	expect("machines = pc-7.2 pc-1.0", "machines = pc-7.2 pc-8.2",
	       "machine type pc-1.0 is gone");
}

/* Two ports of a card, told in whatever order. */
static void test_several(void)
{
	expect("adapter ixgbe = 1; adapter ixgbe = 2", "adapter ixgbe = 2; adapter ixgbe = 1", "");
	expect("adapter ixgbe = 1; adapter ixgbe = 1", "adapter ixgbe = 1; adapter ixgbe = 3",
	       "firmware of ixgbe: 3 (was 1)");
}

static bool is_open(const struct findings *then, const struct findings *now, const char *change)
{
	_cleanup_(findings_free) struct findings subjects = { 0 };

	drift_unknown_subjects(then, now, &subjects);
	for (size_t i = 0; i < subjects.n; i++)
		if (released_drift_is_about(change, subjects.items[i].value))
			return true;
	return false;
}

static void test_open(void)
{
	_cleanup_(findings_free) struct findings then = { 0 }, now = { 0 };

	fill(&then, "corosync = 3.1.7; qemu = 7.2.9; unit corosync = yes; unit clusterd = yes");
	fill(&now, "qemu = 7.2.9; unit clusterd = yes");
	CU_ASSERT_TRUE(is_open(&then, &now, "Corosync 3.1.8 (was 3.1.7)"));
	CU_ASSERT_TRUE(is_open(&then, &now, "start at boot of corosync: it is disabled"));
	CU_ASSERT_FALSE(is_open(&then, &now, "start at boot of clusterd: it is disabled"));
	CU_ASSERT_FALSE(is_open(&then, &now, "QEMU 8.2.0 (was 7.2.9)"));
}

UNIT_MAIN("validate/drift", { "values", test_values }, { "unknown", test_unknown },
	  { "amounts", test_amounts }, { "names", test_names }, { "several", test_several },
	  { "open", test_open })
