/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/tls_limit.h"

#include "base/mem.h"
#include "domain/tls_policy.h"
#include "migrate/libvirt/connection.h"
#include "migrate/tls_policy.h"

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

char *tls_limit_definition(virDomainPtr domain, const struct migration *move)
{
	_cleanup_(freep) char *xml = NULL;

	if (move->to_older)
		xml = virDomainGetXMLDesc(domain,
					  VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE);
	return xml && domain_tls_policy_is_in(xml) ? domain_tls_policy_drop(xml) : NULL;
}

void tls_limit_say(enum tls_limit_cause cause, bool to_older, enum outcome_code code,
		   struct outcome *ret)
{
	outcome_set(ret, code,
		    "%s more than %d GiB by TLS, which can crash QEMU, because %s; or save and "
		    "restore it (vm migrate --quick)",
		    cause == TLS_LIMIT_POSTCOPY ? "post-copy is not used: nothing could stop it "
						  "from sending"
						: "its migration may have to send",
		    TLS_POLICY_LIMIT_GIB,
		    to_older ? "the destination's clusterd is older than 0.2.0: upgrade it first"
			     : "the destination's QEMU was not seen to have clusterd's TLS policy: "
			       "check /etc/libvirt/hooks/qemu.d/clusterd there");
}
