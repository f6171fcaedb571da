/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Agents are scripts here; what they say is what a machine of another vendor would tell. */
#include "clusterctl/join/precheck.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static char root[FAKE_ROOT_SIZE];

static void put_agent(const char *name, const char *text)
{
	_cleanup_(freep) char *path = mem_printf("/%s", name);
	_cleanup_(freep) char *all = mem_printf("%s%s", root, path);

	fake_root_put(root, path, text);
	CU_ASSERT_EQUAL(chmod(all, 0755), 0);
}

static void hear(struct precheck *fit, const char *name, const char *const (*findings)[2])
{
	Wire__JoinHost *host = wire_new(&wire__join_host__descriptor);

	wire_set(&host->name, name);
	host->findings = mem_new_array(Wire__Trait *, 8);
	for (; (*findings)[0]; findings++) {
		Wire__Trait *trait = wire_new(&wire__trait__descriptor);

		wire_set(&trait->name, (*findings)[0]);
		wire_set(&trait->value, (*findings)[1]);
		host->findings[host->n_findings++] = trait;
	}
	CU_ASSERT_TRUE(precheck_hear(fit, host));
	wire_free(host);
}

/* "fail n3"; "": it says nothing. For free(). */
static char *result_of(const json_t *validation, const char *id)
{
	const json_t *check;
	size_t i;

	json_array_foreach(json_object_get(validation, "checks"), i, check) {
		const json_t *node = json_array_get(json_object_get(check, "nodes"), 0);

		if (field_is(check, "check", id))
			return mem_printf("%s %s", field_text(check, "result"),
					  node ? json_string_value(node) : "");
	}
	return mem_strdup("");
}

static void test_compared(void)
{
	static const char *const node[][2] = { { "cpu-vendor", "Intel" },
					       { "architecture", "x86_64" },
					       { "corosync", "3.1.7" },
					       { "clock", "100000" },
					       { NULL, NULL } };
	static const struct { const char *check, *result; } expected[] = {
		{ "cpu.vendor", "warn n3" },
		{ "inventory.architecture", "pass " },
		{ "inventory.corosync", "" },		/* it tells nothing of that */
		{ "system.space", "fail n3" },
		{ "system.units", "" },			/* join sees to that */
		{ "system.clock", "fail n3" },
		{ "network.links", "" },
		{ "fencing.proofs", "" },
	};
	struct precheck fit = { .clock = "500000" };
	struct ctl_error error = { 0 };
	struct conf conf;
	json_t *validation;

	fake_root_make(root);
	conf_init(&conf);
	free(conf.agent_dir);
	conf.agent_dir = mem_strdup(root);
	put_agent("clusterd-agent-vm",
		  "#!/bin/sh\necho '{\"agent_ok\":true,\"cpu_vendor\":\"AMD\"}'\n");
	put_agent("clusterd-agent-probe",
		  "#!/bin/sh\nprintf 'architecture\\t\\tx86_64\\nspace\\t/var/log\\t5\\n'\n"
		  "printf 'unit\\tclusterd\\tit is disabled\\n'\n");
	hear(&fit, "n1", node);
	hear(&fit, "n2", node);
	validation = precheck_judge(&fit, &conf, "n3", &error);
	CU_ASSERT_PTR_NOT_NULL_FATAL(validation);
	for (size_t i = 0; i < ARRAY_SIZE(expected); i++) {
		_cleanup_(freep) char *result = result_of(validation, expected[i].check);

		CU_ASSERT_STRING_EQUAL(result, expected[i].result);
		if (strcmp(result, expected[i].result) != 0)
			printf("%s: %s\n", expected[i].check, result);
	}
	CU_ASSERT_EQUAL(field_number(validation, "failed"), 2);
	json_decref(validation);
	precheck_free(&fit);
	conf_free(&conf);
	fake_root_remove(root);
}

static void test_no_agent(void)
{
	struct precheck fit = { 0 };
	struct ctl_error error = { 0 };
	struct conf conf;

	fake_root_make(root);
	conf_init(&conf);
	free(conf.agent_dir);
	conf.agent_dir = mem_strdup(root);
	CU_ASSERT_PTR_NULL(precheck_judge(&fit, &conf, "n3", &error));
	CU_ASSERT_PTR_NOT_NULL(strstr(error.text, "cannot inspect this machine"));
	ctl_error_free(&error);
	put_agent("clusterd-agent-vm", "#!/bin/sh\necho '{\"agent_ok\":false}'\n");
	put_agent("clusterd-agent-probe", "#!/bin/sh\n");
	CU_ASSERT_PTR_NULL(precheck_judge(&fit, &conf, "n3", &error));
	CU_ASSERT_PTR_NOT_NULL(strstr(error.text, "libvirt on this machine does not respond"));
	ctl_error_free(&error);
	conf_free(&conf);
	fake_root_remove(root);
}

UNIT_MAIN("clusterctl/join/precheck", { "compared", test_compared }, { "no-agent", test_no_agent })
