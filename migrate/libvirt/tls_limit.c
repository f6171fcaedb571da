/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/tls_limit.h"

#include <pthread.h>

#include "base/mem.h"
#include "domain/arrival_options.h"
#include "migrate/libvirt/connection.h"
#include "migrate/tls_policy.h"
#include "process/clock.h"

enum { TRIES = 10, AGAIN_MS = 1000 };

bool tls_limit_is_lifted(const struct migration *move)
{
	_cleanup_(connection_close) struct libvirt_connection link = { .uri = move->connect_uri };
	_cleanup_(connection_domain_freep) virDomainPtr copy = NULL;
	_cleanup_(freep) char *xml = NULL;
	virConnectPtr there;

	if (!move->tls)
		return true;
	if (!move->to_older && connection_get(&link, &there) == 0 &&
	    connection_domain(there, move->uuid, &copy) == 0)
		xml = virDomainGetXMLDesc(copy, 0);
	return xml && domain_tls_policy_is_in(xml);
}

struct tls_question {
	atomic_uint holders;
	atomic_bool is_lifted;
	char *connect_uri, *uuid;
};

static void *tls_question_thread(void *context)
{
	struct tls_question *question = context;
	const struct migration move = { .connect_uri = question->connect_uri,
					.uuid = question->uuid, .tls = true };

	for (int i = 0; i < TRIES && atomic_load(&question->holders) > 1; i++) {
		if (tls_limit_is_lifted(&move)) {
			atomic_store(&question->is_lifted, true);
			break;
		}
		clock_sleep(AGAIN_MS);
	}
	tls_question_free(question);
	return NULL;
}

struct tls_question *tls_question_ask(const struct migration *move)
{
	struct tls_question *question = mem_new(struct tls_question);
	pthread_t thread;

	question->connect_uri = mem_strdup(move->connect_uri);
	question->uuid = mem_strdup(move->uuid);
	atomic_store(&question->holders, 2);
	if (!move->to_older && pthread_create(&thread, NULL, tls_question_thread, question) == 0)
		pthread_detach(thread);
	else
		atomic_store(&question->holders, 1);
	return question;
}

bool tls_question_says_lifted(struct tls_question *question)
{
	return question && atomic_load(&question->is_lifted);
}

void tls_question_free(struct tls_question *question)
{
	if (!question || atomic_fetch_sub(&question->holders, 1) > 1)
		return;
	free(question->connect_uri);
	free(question->uuid);
	free(question);
}

void tls_limit_say(enum tls_limit_cause cause, bool to_older, enum outcome_code code,
		   struct outcome *ret)
{
	outcome_set(ret, code,
		    "%s more than %d GiB over TLS, which can crash QEMU, because %s; or save and "
		    "restore the VM (vm migrate --quick)",
		    cause == TLS_LIMIT_POSTCOPY ? "post-copy is not used: it cannot be cancelled, "
						  "and might send"
						: "the migration may have to send",
		    TLS_POLICY_LIMIT_GIB,
		    to_older ? "the destination's clusterd is older than 0.2.0: upgrade it first"
			     : "clusterd's TLS policy was not detected in the destination's QEMU: "
			       "check /etc/libvirt/hooks/qemu.d/clusterd there");
}
