/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-agent-vm --uri URI [--key FILE]: does with libvirt what is asked on descriptor 3. With
 * --tell it only writes to stdout what it knows of this node, as JSON, for one that has no daemon.
 */
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agents/vm/device/tpm_keeper.h"
#include "agents/vm/device/tpm_stand_in.h"
#include "agents/vm/vm.h"
#include "migrate/libvirt/departure.h"
#include "wire/json.h"
#include "wire/message.h"

static int node_facts_print(const char *uri)
{
	Wire__NodeFacts *facts = vm_facts_alone(uri);
	json_t *json = wire_to_json(&facts->base, true);
	int r = json_dumpf(json, stdout, JSON_COMPACT);

	json_decref(json);
	wire_free(facts);
	return r == 0 && fflush(stdout) == 0 ? 0 : 1;
}

int main(int argc, char **argv)
{
	bool has_key = argc == 5 && strcmp(argv[3], "--key") == 0;
	int r;

	if (argc == 1 && strcmp(argv[0], TPM_STAND_IN_NAME) == 0) {
		signal(SIGPIPE, SIG_IGN);
		tpm_keeper_stand_in();
		_exit(0);
	}
	if (argc == 4 && strcmp(argv[1], "--uri") == 0 && strcmp(argv[3], "--tell") == 0)
		return node_facts_print(argv[2]);
	if ((argc != 3 && !has_key) || strcmp(argv[1], "--uri") != 0) {
		fprintf(stderr, "usage: clusterd-agent-vm --uri URI [--key FILE | --tell] (without "
				"--tell it is started by clusterd, which talks to it on descriptor "
				"3)\n");
		return 2;
	}
	signal(SIGPIPE, SIG_IGN);
	tpm_stand_in_relieve();
	departure_thaw_all();
	r = agent_run(argv[2], has_key ? argv[4] : NULL);
	if (r < 0)
		fprintf(stderr, "agent kind=vm ended reason=\"%s\"\n", strerror(-r));
	/* No exit handlers: threads that hang in libvirt would hang them. */
	_exit(r < 0 ? 1 : 0);
}
