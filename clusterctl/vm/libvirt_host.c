/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/libvirt_host.h"

#include "api/json_field.h"
#include "base/mem.h"

#include <errno.h>
#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <stdlib.h>

struct host {
	virConnectPtr connection;
};

/* State that stays with a guest after libvirt has dropped its definition. */
static const unsigned keep = VIR_DOMAIN_UNDEFINE_KEEP_NVRAM
#if LIBVIR_VERSION_NUMBER >= 8009000
			     | VIR_DOMAIN_UNDEFINE_KEEP_TPM
#endif
	;

/* Without a handler libvirt writes errors to stderr. */
static void host_ignore_error(void *context, virErrorPtr error)
{
}

static int host_libvirt_error(struct buf *why)
{
	virErrorPtr error = virGetLastError();

	buf_append_str(why, error && error->message ? error->message : "no reason given");
	return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? -ENOENT : -EIO;
}

int host_open(const char *uri, struct host **ret, struct buf *why)
{
	struct host *host;
	virConnectPtr connection;

	virSetErrorFunc(NULL, host_ignore_error);
	connection = virInitialize() < 0 ? NULL : virConnectOpen(uri);
	if (!connection)
		return host_libvirt_error(why);
	host = mem_new(struct host);
	host->connection = connection;
	*ret = host;
	return 0;
}

void host_close(struct host *host)
{
	if (!host)
		return;
	virConnectClose(host->connection);
	free(host);
}

virConnectPtr host_connection(const struct host *host)
{
	return host->connection;
}

static const char *word_of_state(int state)
{
	if (state == VIR_DOMAIN_SHUTOFF)
		return "off";
	return state == VIR_DOMAIN_PAUSED || state == VIR_DOMAIN_PMSUSPENDED ? "paused" : "running";
}

/* NULL if it is gone meanwhile. */
static json_t *host_describe_domain(virDomainPtr domain)
{
	char uuid[VIR_UUID_STRING_BUFLEN];
	int autostart = 0, state = 0;
	virDomainInfo info;

	/* A transient domain has no autostart. */
	if (virDomainGetAutostart(domain, &autostart) < 0)
		autostart = 0;
	if (virDomainGetInfo(domain, &info) < 0 || virDomainGetState(domain, &state, NULL, 0) < 0 ||
	    virDomainGetUUIDString(domain, uuid) < 0)
		return NULL;
	return json_pack("{s:s,s:s,s:s,s:b,s:b,s:I,s:i}", "name", virDomainGetName(domain), "uuid",
			 uuid, "state", word_of_state(state), "persistent",
			 virDomainIsPersistent(domain) == 1, "autostart", autostart, "memory_mib",
			 (json_int_t)(info.maxMem / 1024), "vcpus", (int)info.nrVirtCpu);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(field_text(*(json_t *const *)a, "name"),
		      field_text(*(json_t *const *)b, "name"));
}

int host_list(struct host *host, json_t **ret, struct buf *why)
{
	virDomainPtr *domains = NULL;
	int n = virConnectListAllDomains(host->connection, &domains, 0);
	json_t **found, *list;
	size_t found_n = 0;

	if (n < 0)
		return host_libvirt_error(why);
	found = mem_new_array(json_t *, (size_t)n);
	for (int i = 0; i < n; i++) {
		json_t *one = host_describe_domain(domains[i]);

		if (one)
			found[found_n++] = one;
		virDomainFree(domains[i]);
	}
	free(domains);
	qsort(found, found_n, sizeof(json_t *), by_name);
	list = json_array();
	for (size_t i = 0; i < found_n; i++)
		json_array_append_new(list, found[i]);
	free(found);
	*ret = list;
	return 0;
}

static virDomainPtr host_look_up_domain(struct host *host, const char *name)
{
	virDomainPtr domain = virDomainLookupByName(host->connection, name);

	return domain ? domain : virDomainLookupByUUIDString(host->connection, name);
}

int host_find(struct host *host, const char *name, json_t **ret, struct buf *why)
{
	virDomainPtr domain = host_look_up_domain(host, name);
	json_t *found = domain ? host_describe_domain(domain) : NULL;
	int snapshots;

	if (!domain && virGetLastErrorCode() == VIR_ERR_INVALID_ARG)
		return -ENOENT;
	if (!found) {
		if (domain)
			virDomainFree(domain);
		return host_libvirt_error(why);
	}
	snapshots = virDomainSnapshotNum(domain, 0);
	json_object_set_new(found, "saved",
			    json_boolean(virDomainHasManagedSaveImage(domain, 0) == 1));
	json_object_set_new(found, "snapshots", json_integer(snapshots > 0 ? snapshots : 0));
	virDomainFree(domain);
	*ret = found;
	return 0;
}

int host_definition(struct host *host, const char *uuid, char **ret, struct buf *why)
{
	virDomainPtr domain = virDomainLookupByUUIDString(host->connection, uuid);
	/* SECURE: without the password of its screen, anyone could watch after its next start. */
	char *xml = domain ? virDomainGetXMLDesc(domain,
						 VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE)
			   : NULL;

	if (!xml)
		host_libvirt_error(why);
	if (domain)
		virDomainFree(domain);
	if (!xml)
		return -EIO;
	*ret = xml;
	return 0;
}

int host_secret_definition(struct host *host, const char *uuid, char **ret, struct buf *why)
{
	virSecretPtr secret = virSecretLookupByUUIDString(host->connection, uuid);
	char *xml = secret ? virSecretGetXMLDesc(secret, 0) : NULL;
	int r = xml ? 0 : host_libvirt_error(why);

	if (secret)
		virSecretFree(secret);
	if (xml)
		*ret = xml;
	return r;
}

int host_set_autostart(struct host *host, const char *uuid, bool on, struct buf *why)
{
	virDomainPtr domain = virDomainLookupByUUIDString(host->connection, uuid);
	int r = domain && virDomainSetAutostart(domain, on) == 0 ? 0 : host_libvirt_error(why);

	if (domain)
		virDomainFree(domain);
	return r;
}

int host_undefine(struct host *host, const char *uuid, struct buf *why)
{
	virDomainPtr domain = virDomainLookupByUUIDString(host->connection, uuid);
	unsigned flags = VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA |
			 VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA | keep;
	int r = domain && virDomainUndefineFlags(domain, flags) == 0 ? 0 : host_libvirt_error(why);

	if (domain)
		virDomainFree(domain);
	return r;
}
