/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request that asks whether a guest is ready: nothing is done to it. */
#include <stdio.h>
#include <string.h>

#include <libvirt/libvirt-qemu.h>

#include "agents/vm/vm.h"
#include "base/mem.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"
#include "process/tcp_probe.h"
#include "wire/message.h"

enum { CONNECT_MS = 1000, PING_S = 2, SPARE_MS = 5000 };

/* An agent that is not there in time leaves libvirt as it was. */
static bool guest_agent_ping(struct request *request, struct libvirt_connection *link,
			     char why[VM_WHY_SIZE])
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *answer = NULL;
	virConnectPtr conn;

	if (agent_connect(request->agent, link, &conn, why) < 0)
		return false;
	if (connection_domain(conn, request->guest->uuid, &domain) == 0)
		answer = virDomainQemuAgentCommand(domain, "{\"execute\":\"guest-ping\"}",
						   PING_S, 0);
	if (!answer)
		snprintf(why, VM_WHY_SIZE, "%s", connection_error());
	return answer != NULL;
}

void vm_do_ready(struct request *request, struct libvirt_connection *link)
{
	_cleanup_(wire_freep) Wire__AgentReply *reply = wire_new(&wire__agent_reply__descriptor);
	const Wire__DomReady *ready = request->body->ready;
	char why[VM_WHY_SIZE] = "";
	bool is_ready;
	int r;

	/* A ping that began late would be taken for a call that hangs. */
	if (clock_ms() + SPARE_MS > request->job.due_ms) {
		is_ready = false;
		snprintf(why, sizeof(why), "the check was delayed by other requests");
	} else if (ready->address[0]) {
		r = tcp_probe(ready->address, ready->port, CONNECT_MS);
		is_ready = r == 0;
		snprintf(why, sizeof(why), "%s", r ? strerror(-r) : "");
	} else {
		is_ready = guest_agent_ping(request, link, why);
	}
	reply->code = is_ready ? WIRE__AGENT_REPLY__CODE__OK : WIRE__AGENT_REPLY__CODE__FAILED;
	vm_set_text(&reply->text, why);
	request_answer(request, reply);
}
