/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Helpers that the files of the vm agent share. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agents/vm/cpu_restart.h"
#include "agents/vm/vm.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "process/clock.h"
#include "wire/limits.h"
#include "wire/message.h"

void agent_sent(const struct agent *agent, int r)
{
	if (r == 0)
		return;
	if (r != -EPIPE)
		fprintf(stderr, "agent kind=vm ended reason=\"cannot report to the daemon: %s\"\n",
			strerror(-r));
	_exit(r == -EPIPE ? 0 : 1);
}

void agent_send_news(struct agent *agent, const Wire__AgentNews *news)
{
	int r = channel_send(agent->channel, FRAME_AGENT_NEWS, 0, &news->base);

	/* A live definition that is too large is left out; the rest still counts. */
	if ((r == -EMSGSIZE || r == -EBADMSG) && news->body_case == WIRE__AGENT_NEWS__BODY_DOMAIN) {
		Wire__AgentNews less = *news;
		Wire__DomainNews domain = *news->domain;

		domain.live_xml = (char *)protobuf_c_empty_string;
		less.domain = &domain;
		r = channel_send(agent->channel, FRAME_AGENT_NEWS, 0, &less.base);
		domain.live = NULL;
		if (r == -EMSGSIZE || r == -EBADMSG)
			r = channel_send(agent->channel, FRAME_AGENT_NEWS, 0, &less.base);
	}
	agent_sent(agent, r);
}

int agent_connect(struct agent *agent, struct libvirt_connection *link, virConnectPtr *ret_conn,
		  char why[VM_WHY_SIZE])
{
	bool connected;

	while (cpu_restart_is_under_way(agent))
		clock_sleep(20);
	pthread_mutex_lock(&agent->lock);
	connected = agent->connected;
	snprintf(why, VM_WHY_SIZE, "%s", agent->why);
	pthread_mutex_unlock(&agent->lock);
	/* Opening one to a libvirtd that hangs would never come back. */
	if (!connected)
		return -ENOTCONN;
	if (connection_get(link, ret_conn) < 0) {
		snprintf(why, VM_WHY_SIZE, VM_LIBVIRT_IS_SILENT, agent->uri, connection_error());
		return -ENOTCONN;
	}
	return 0;
}

/* libvirt's sentences may be long, or hold what is no clean text. */
void vm_set_text(char **field, const char *text)
{
	_cleanup_(freep) char *clean = mem_strndup(text ? text : "", WIRE_TEXT_MAX);
	size_t len = wire_text_fit(clean, WIRE_TEXT_MAX);

	while (len > 0 && (clean[len - 1] == '\n' || clean[len - 1] == ' '))
		len--;
	clean[len] = '\0';
	if (!wire_text_ok(clean, len, true)) {
		for (char *c = clean; *c; c++) {
			if ((unsigned char)*c < ' ' || (unsigned char)*c > '~')
				*c = ' ';
		}
	}
	wire_set(field, clean);
}
