/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/view/guest.h"

#include <stdio.h>

#include "base/cleanup.h"
#include "clusterd/core/trouble/guest_facts.h"
#include "clusterd/core/trouble/guest_state.h"
#include "clusterd/core/trouble/ladder.h"
#include "messages/vm.h"

static const struct view_field guest_address_fields[] = {
	{ "interface", TEXT, "the guest's name for the network card" },
	{ "mac", TEXT, "its MAC address" },
	{ "address", TEXT, "an IPv4 or IPv6 address" },
	{ "prefix", NUMBER, "its prefix length" },
	{ 0 },
};
static const struct view_table guest_address_table = { "Guest address",
						       &wire__guest_facts__address__descriptor,
						       guest_address_fields };

static const struct view_field file_system_fields[] = {
	{ "mount", TEXT, "where it is mounted" },
	{ "type", TEXT, "`ext4`, `NTFS`, …" },
	{ "size_mib", NUMBER, "its size; 0: unknown" },
	{ "used_mib", NUMBER, "the space in use" },
	{ 0 },
};
static const struct view_table file_system_table = { "Guest file system",
						     &wire__guest_facts__file_system__descriptor,
						     file_system_fields };

static const struct view_field guest_fields[] = {
	{ "told_ms", NUMBER, "when the guest reported this" },
	{ "os", TEXT, "its operating system" },
	{ "kernel", TEXT, "its kernel release" },
	{ "host_name", TEXT, "its host name" },
	{ "addresses", OBJECTS, "up to 16 addresses, without loopback and link-local ones",
	  .of = &guest_address_table },
	{ "file_systems", OBJECTS, "up to 16 file systems", .of = &file_system_table },
	{ "cut", BOOLEAN, "the guest reported more addresses or file systems than are listed" },
	{ 0 },
};
const struct view_table view_guest_table = { "Guest", &wire__guest_facts__descriptor,
					     guest_fields };

json_t *view_vm_guest(const struct view *view)
{
	const Wire__Vm *vm = view->record;

	return view_part(&view_guest_table, view,
			 derived_vm_at_rest(vm) ? NULL
						: guest_facts_of(view->source->busy.loads, vm));
}

static json_t *view_trouble_next(const struct view *view)
{
	return view_text(ladder_word(ladder_next(view->whole->record, NULL)));
}

static const struct view_field trouble_fields[] = {
	{ "state", WORD, "whether the guest is hung; after each boot it is unwatched until its "
	  "guest agent responds" },
	{ "hangs", NUMBER, "the number of hangs since the guest was last healthy for an hour" },
	{ "climbed", NUMBER, "how many steps of `on_hang` have been used" },
	{ "next", TEXT, "the next step other than `tell`; `\"\"`: none", view_trouble_next },
	{ "found_ms", NUMBER, "when a hang was last detected; 0: never" },
	{ "by_watchdog", BOOLEAN,
	  "the hang was detected by the watchdog, not by a guest agent timeout" },
	{ "capture", TEXT, "the node and the files of the last capture, or why there are none" },
	{ 0 },
};
const struct view_table view_trouble_table = { "Trouble", &wire__trouble__descriptor,
					       trouble_fields };

json_t *view_vm_trouble(const struct view *view)
{
	return view_part(&view_trouble_table, view, ladder_trouble(view->record));
}

json_t *view_vm_on_hang(const struct view *view)
{
	const Wire__Vm *vm = view->record;

	return view_text(*vm->on_hang ? vm->on_hang : ladder_word(RUNG_TELL));
}

json_t *view_vm_hang_timeout(const struct view *view)
{
	return view_number(ladder_timeout_s(view->record));
}

bool view_guest_hangs(const struct view_source *source, const Wire__Vm *vm, char *ret_text,
		      size_t size)
{
	_cleanup_(buf_free) struct buf next = { 0 };
	_cleanup_(freep) char *freeze = NULL;

	if (guest_state_is_own(vm))
		return false;
	if (vm->freeze && vm->phase == WIRE__VM__PHASE__RUN && vm->seen == WIRE__VM__SEEN__ACTIVE) {
		freeze = guest_state_say_freeze(vm->freeze, vm->name,
						derived_name(source->state, vm->owner));
		snprintf(ret_text, size, "%s", freeze);
		return true;
	}
	if (ladder_trouble(vm)->state != WIRE__TROUBLE__STATE__HUNG ||
	    !ladder_is_free(source->state, vm))
		return false;
	ladder_say_next(vm, vm->seen == WIRE__VM__SEEN__SUSPENDED, &next);
	snprintf(ret_text, size, MSG_VM_HANGS, derived_name(source->state, vm->owner),
		 ladder_sign(vm), buf_str(&next));
	return true;
}
