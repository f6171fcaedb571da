/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/hyperv.h"

#include <assert.h>
#include <string.h>

#include "base/cleanup.h"
#include "domain/definition.h"
#include "domain/xml_tree.h"

const char *hyperv_features(bool kvm)
{
	return kvm ? "    <hyperv>\n"
		     "      <relaxed state='on'/>\n"
		     "      <vapic state='on'/>\n"
		     "      <spinlocks state='on' retries='8191'/>\n"
		     "      <vpindex state='on'/>\n"
		     "      <runtime state='on'/>\n"
		     "      <synic state='on'/>\n"
		     "      <stimer state='on'/>\n"
		     "      <ipi state='on'/>\n"
		     "    </hyperv>\n"
		   : "";
}

/* The timers are as virt-manager sets them. */
const char *hyperv_clock(bool kvm)
{
	return kvm ? "  <clock offset='localtime'>\n"
		     "    <timer name='rtc' tickpolicy='catchup'/>\n"
		     "    <timer name='pit' tickpolicy='delay'/>\n"
		     "    <timer name='hpet' present='no'/>\n"
		     "    <timer name='hypervclock' present='yes'/>\n"
		     "  </clock>\n"
		   : "  <clock offset='localtime'/>\n";
}

static xmlNode *hyperv_of(const xmlNode *domain)
{
	return dom_child(dom_child(domain, "features"), "hyperv");
}

static xmlNode *timer_named(const xmlNode *domain, const char *name)
{
	xmlNode *timer = dom_child(dom_child(domain, "clock"), "timer");

	while (timer && !dom_attr_is(timer, "name", name))
		timer = dom_next(timer, "timer");
	return timer;
}

/* <domain> with the usual <hyperv> and <clock>. */
static xmlDoc *usual_parts(bool kvm)
{
	_cleanup_(buf_free) struct buf text = { 0 }, why = { 0 };
	xmlDoc *doc = NULL;
	int r;

	buf_printf(&text, "<domain>%s%s</domain>", hyperv_features(kvm), hyperv_clock(kvm));
	r = dom_read(buf_str(&text), text.len, DOMAIN_XML_MAX, &doc, &why);
	assert(r == 0);
	return doc;
}

/* QEMU refuses the synthetic timers without the clock of Hyper-V. Returns whether it was off. */
static bool need_clock(xmlNode *domain)
{
	xmlNode *clock = dom_child(domain, "clock"), *timer = timer_named(domain, "hypervclock");

	if (!dom_attr_is(dom_child(hyperv_of(domain), "stimer"), "state", "on") ||
	    dom_attr_is(timer, "present", "yes"))
		return false;
	if (!clock) {
		clock = dom_add_after(dom_child(domain, "features"), "clock");
		dom_set_attr(clock, "offset", "utc");
	}
	timer = timer ?: dom_add_first(clock, "timer");
	dom_set_attr(timer, "name", "hypervclock");
	dom_set_attr(timer, "present", "yes");
	return true;
}

void hyperv_suit(xmlNode *domain)
{
	_cleanup_(dom_freep) xmlDoc *doc = usual_parts(dom_attr_is(domain, "type", "kvm"));
	const xmlNode *hyperv = dom_child(xmlDocGetRootElement(doc), "hyperv");
	const xmlNode *clock = dom_child(xmlDocGetRootElement(doc), "clock");
	xmlNode *features = dom_child(domain, "features");

	if (!dom_child(domain, "clock"))
		dom_copy_into(domain, clock);
	for (const xmlNode *at = dom_child(clock, "timer"); at; at = dom_next(at, "timer"))
		if (!timer_named(domain, dom_attr(at, "name")))
			dom_copy_into(dom_child(domain, "clock"), at);
	if (!features)
		features = dom_add_first(domain, "features");
	if (hyperv && !dom_child(features, "hyperv"))
		dom_copy_into(features, hyperv);
	need_clock(domain);
}

/* QEMU refuses to take over a guest that has switched it on, unless the frequency is fixed. */
static bool is_reenlightened(const xmlNode *domain)
{
	return dom_attr_is(dom_child(hyperv_of(domain), "reenlightenment"), "state", "on") &&
	       !dom_attr(timer_named(domain, "tsc"), "frequency");
}

void hyperv_let_migrate(xmlNode *domain, struct buf *said)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	xmlNode *hyperv;

	while (dom_attr_is(hyperv = hyperv_of(domain), "mode", "passthrough")) {
		doc = doc ?: usual_parts(true);
		dom_copy_after(hyperv, dom_child(xmlDocGetRootElement(doc), "hyperv"));
		dom_drop(hyperv);
		buf_append_str(said, "it gets the usual Hyper-V features instead of "
			       "mode='passthrough' (all features of the node), because that mode "
			       "prevents migration\n");
	}
	while (is_reenlightened(domain)) {
		dom_drop(dom_child(hyperv, "reenlightenment"));
		buf_append_str(said, "the Hyper-V feature reenlightenment is left out: without a "
				     "fixed TSC frequency it can make a migration fail\n");
	}
	if (need_clock(domain))
		buf_append_str(said, "it gets the timer hypervclock, without which QEMU refuses "
				     "the Hyper-V feature stimer\n");
}

enum hyperv_obstacle hyperv_find_obstacle(const char *xml)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	const char *from = strstr(xml, "<hyperv");

	/* host-passthrough is a mode of CPUs, and common. */
	if (!from ||
	    !(strstr(from, "'passthrough'") || strstr(from, "\"passthrough\"") ||
	      strstr(from, "<reenlightenment")) ||
	    dom_read(xml, strlen(xml), DOMAIN_XML_MAX, &doc, &why) < 0)
		return HYPERV_MIGRATES;
	if (dom_attr_is(hyperv_of(xmlDocGetRootElement(doc)), "mode", "passthrough"))
		return HYPERV_PASSTHROUGH;
	return is_reenlightened(xmlDocGetRootElement(doc)) ? HYPERV_REENLIGHTENED : HYPERV_MIGRATES;
}

const char *hyperv_migration_obstacle(const char *xml)
{
	switch (hyperv_find_obstacle(xml)) {
	case HYPERV_PASSTHROUGH:
		return "QEMU cannot migrate or save a guest with <hyperv mode='passthrough'>: list "
		       "the features individually";
	case HYPERV_REENLIGHTENED:
		return "a migration fails once the guest uses the Hyper-V feature reenlightenment: "
		       "remove that feature, or give <timer name='tsc'> a frequency";
	default:
		return NULL;
	}
}
