/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/hotplug.h"

#include <inttypes.h>
#include <string.h>

#include <libvirt/virterror.h>

#include "base/buf.h"
#include "domain/definition.h"
#include "domain/device/bus.h"
#include "domain/device/ports.h"
#include "domain/edit.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"

enum {
	STILL_MS = 30000, /* a guest that does nothing for so long does not do it */
	LOOK_MS = 200,
	AGAIN_MS = 5000,
	KIB = 1024, /* of a MiB */
};

struct changing {
	virDomainPtr domain;
	const Wire__DomChange *change;
	const atomic_bool *given_up; /* the caller waits no more */
	struct outcome *outcome;
};

static void hotplug_fail(const struct changing *changing, const char *what)
{
	const char *why = connection_error();
	enum outcome_code code =
		connection_error_code() == VIR_ERR_NO_DOMAIN ? OUTCOME_ABSENT : OUTCOME_FAILED;

	if (strstr(why, "PCI slots") || strstr(why, "PCI buses"))
		outcome_set(changing->outcome, code,
			    "the VM has no free PCI slot for hot-plugging");
	else
		outcome_set(changing->outcome, code, "%s: %s", what, why);
}

/* ---------------------------------------------------------------- devices */

enum there { THERE, NOT_THERE, NOT_KNOWN };

/* NULL: the outcome says why not. */
static struct hardware *read_live(const struct changing *changing)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(changing->domain, 0);
	struct hardware *live = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (!xml)
		hotplug_fail(changing, "libvirt did not report the VM's devices");
	else if (domain_edit_read(xml, strlen(xml), &live, why, sizeof(why)) < 0)
		outcome_set(changing->outcome, OUTCOME_FAILED, "%s", why);
	return live;
}

static enum there look_for(const struct changing *changing, struct buf *ret_xml)
{
	_cleanup_(domain_edit_freep) struct hardware *live = read_live(changing);

	if (!live)
		return NOT_KNOWN;
	return domain_edit_find(live, changing->change->kind, changing->change->device, ret_xml)
		       ? THERE
		       : NOT_THERE;
}

static bool attach_xml(const struct changing *changing, const char *xml)
{
	if (virDomainAttachDeviceFlags(changing->domain, xml, VIR_DOMAIN_AFFECT_LIVE) == 0)
		return true;
	hotplug_fail(changing, "the device cannot be added while the VM is running");
	return false;
}

static void hotplug_attach(const struct changing *changing)
{
	const Wire__DomChange *change = changing->change;
	_cleanup_(domain_edit_freep) struct hardware *live = read_live(changing), *added = NULL;
	_cleanup_(buf_free) struct buf alone = { 0 }, placed = { 0 };
	char why[DOMAIN_WHY_SIZE];

	if (!live)
		return;
	buf_printf(&alone, "<domain><devices>%s</devices></domain>", change->xml);
	if (domain_edit_read(buf_str(&alone), alone.len, &added, why, sizeof(why)) < 0) {
		outcome_set(changing->outcome, OUTCOME_FAILED, "%s", why);
		return;
	}
	/* An earlier request may have added the device, or another one has the same name. */
	if (domain_edit_find(live, change->kind, change->device, NULL)) {
		if (!domain_edit_same(live, added, change->kind, change->device))
			outcome_set(changing->outcome, OUTCOME_FAILED,
				    "the guest already has a different device %s", change->device);
		return;
	}
	if (domain_bus_lacks_controller(live, added, change->device) &&
	    !attach_xml(changing, BUS_SCSI_CONTROLLER))
		return;
	domain_ports_place_card(added, change->device, live);
	attach_xml(changing, domain_edit_find(added, change->kind, change->device, &placed)
				     ? buf_str(&placed)
				     : change->xml);
}

/* False: the device will not go. One that was asked to go before is on its way. */
static bool ask_to_go(const struct changing *changing, const char *xml)
{
	if (virDomainDetachDeviceFlags(changing->domain, xml, VIR_DOMAIN_AFFECT_LIVE) == 0 ||
	    connection_error_code() == VIR_ERR_DEVICE_MISSING ||
	    strstr(connection_error(), "already in the process of unplug"))
		return true;
	hotplug_fail(changing, "the device cannot be removed while the VM is running");
	return false;
}

/* A guest that was booting has missed the request, so it is repeated. */
static void remove_device(const struct changing *changing)
{
	uint64_t until_ms = clock_ms() + STILL_MS, again_ms = 0;

	for (;;) {
		_cleanup_(buf_free) struct buf xml = { 0 };
		uint64_t now_ms = clock_ms();

		if (look_for(changing, &xml) != THERE)
			return;
		if (now_ms >= until_ms || atomic_load(changing->given_up))
			break;
		if (now_ms >= again_ms && !ask_to_go(changing, buf_str(&xml)))
			return;
		if (now_ms >= again_ms)
			again_ms = clock_ms() + AGAIN_MS;
		clock_sleep(LOOK_MS);
	}
	outcome_set(changing->outcome, OUTCOME_FAILED,
		    "the guest did not release %s within %d s: the device may be in use, or the "
		    "guest may still be booting. The guest may release it later",
		    changing->change->device, STILL_MS / 1000);
}

/* ---------------------------------------------------------------- memory and vCPUs */

static bool set_vcpus(const struct changing *changing)
{
	int wanted = (int)changing->change->vcpus;

	if (!wanted || virDomainGetVcpusFlags(changing->domain, VIR_DOMAIN_AFFECT_LIVE) == wanted ||
	    virDomainSetVcpusFlags(changing->domain, (unsigned)wanted, VIR_DOMAIN_AFFECT_LIVE) == 0)
		return true;
	hotplug_fail(changing, "the number of vCPUs cannot be changed while the VM is running");
	return false;
}

/* The guest's maximum memory grows by one module. */
static bool add_module(const struct changing *changing)
{
	uint64_t max_mib = virDomainGetMaxMemory(changing->domain) / KIB;
	char xml[200];

	if (!max_mib || changing->change->memory_mib <= max_mib)
		return true;
	snprintf(xml, sizeof(xml),
		 "<memory model='dimm'><target><size unit='MiB'>%" PRIu64 "</size>"
		 "<node>0</node></target></memory>",
		 changing->change->memory_mib - max_mib);
	if (virDomainAttachDeviceFlags(changing->domain, xml, VIR_DOMAIN_AFFECT_LIVE) == 0)
		return true;
	hotplug_fail(changing, "memory cannot be added while the VM is running");
	return false;
}

static bool has_memory(const struct changing *changing, uint64_t *ret_mib)
{
	virDomainInfo info;

	if (virDomainGetInfo(changing->domain, &info) < 0) {
		hotplug_fail(changing, "libvirt did not report the VM's memory size");
		return false;
	}
	*ret_mib = (info.memory + KIB / 2) / KIB;
	return true;
}

/* True: the guest has that size. False: it stalled on the way, or libvirt does not report it. */
static bool wait_for_balloon(const struct changing *changing, uint64_t *ret_mib)
{
	uint64_t before_mib = 0, moved_ms = clock_ms();

	while (has_memory(changing, ret_mib)) {
		if (*ret_mib == changing->change->memory_mib)
			return true;
		if (*ret_mib != before_mib)
			moved_ms = clock_ms();
		before_mib = *ret_mib;
		if (clock_ms() >= moved_ms + STILL_MS || atomic_load(changing->given_up))
			return false;
		clock_sleep(LOOK_MS);
	}
	return false;
}

static void put_memory_back(const struct changing *changing)
{
	virDomainSetMemoryFlags(changing->domain, changing->change->memory_before_mib * KIB,
				VIR_DOMAIN_AFFECT_LIVE);
}

static bool set_memory(const struct changing *changing)
{
	const Wire__DomChange *change = changing->change;
	uint64_t mib;

	if (!add_module(changing) || !has_memory(changing, &mib))
		return false;
	if (mib == change->memory_mib)
		return true;
	if (virDomainSetMemoryFlags(changing->domain, change->memory_mib * KIB,
				    VIR_DOMAIN_AFFECT_LIVE) < 0) {
		hotplug_fail(changing, "the memory size cannot be changed while the VM is running");
		return false;
	}
	if (wait_for_balloon(changing, &mib))
		return true;
	if (changing->outcome->code == OUTCOME_OK)
		outcome_set(changing->outcome, OUTCOME_FAILED,
			    "the guest's memory stayed at %" PRIu64 " MiB and did not reach "
			    "%" PRIu64 " MiB: the guest needs that memory, or has no balloon "
			    "driver (virtio_balloon)", mib, change->memory_mib);
	put_memory_back(changing);
	return false;
}

/* All or nothing, else it is as it was: so what the guest itself has to do comes first. */
static void set_size(const struct changing *changing)
{
	bool memory = changing->change->memory_mib;

	if (memory && !set_memory(changing))
		return;
	if (!set_vcpus(changing) && memory)
		put_memory_back(changing);
}

/* ---------------------------------------------------------------- the whole */

void hotplug_run(virConnectPtr conn, const char *uuid, const Wire__DomChange *change,
		 const atomic_bool *given_up, struct outcome *ret)
{
	struct changing changing = { .change = change, .given_up = given_up, .outcome = ret };
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;

	outcome_set(ret, OUTCOME_OK, "%s", "");
	if (connection_domain(conn, uuid, &domain) < 0) {
		hotplug_fail(&changing, "libvirt did not report the VM's state");
		return;
	}
	changing.domain = domain;
	if (change->kind == WIRE__DOM_CHANGE__KIND__SIZE)
		set_size(&changing);
	else if (*change->xml)
		hotplug_attach(&changing);
	else
		remove_device(&changing);
}
