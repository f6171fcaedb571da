/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends the screens and consoles of those who have lost the right to them. */
#include "clusterd/control/private.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/text.h"
#include "clusterd/log.h"

/* A key ends by the clock, and a name by the directory, so no change of a record tells it all. */
enum { LOOK_MS = 1000 };

static void viewer_free(struct viewer *viewer)
{
	access_free(&viewer->access);
	viewer->session = 0;
}

static bool may_stay(const struct access_source *source, const struct viewer *viewer)
{
	const Wire__Vm *vm = state_get(source->state, WIRE__TABLE__TABLE_VM, viewer->vm);

	/* A console follows its VM by name, and so might get to another one after a rename. */
	return access_role(source, &viewer->access) >= ROLE_OPERATOR ||
	       (vm && strcmp(vm->name, viewer->name) == 0 &&
		access_has_right(source, &viewer->access, VM_RIGHT_USE, vm));
}

static void look(void *context)
{
	struct control *operator= context;
	const struct access_source source = control_access_source(operator);
	bool has_any = false;

	runtime_timer_fired(&operator->viewer_timer);
	for (size_t i = 0; i < ARRAY_SIZE(operator->viewers); i++) {
		struct viewer *viewer = &operator->viewers[i];

		if (!helpers_has_session(operator->helpers, viewer->session)) {
			viewer_free(viewer);
		} else if (may_stay(&source, viewer)) {
			has_any = true;
		} else {
			log_notice("session ended vm=%s reason=\"its user has lost the right\"",
				   viewer->name);
			helpers_end_session(operator->helpers, viewer->session);
			viewer_free(viewer);
		}
	}
	if (has_any)
		runtime_timer_arm(operator->runtime, &operator->viewer_timer, LOOK_MS, look,
				  operator);
}

void control_viewer_add(struct client *client, const Wire__Vm *vm, uint64_t session)
{
	struct control *operator= client->operator;
	struct viewer *viewer = &operator->viewers[session % HELPERS_SESSIONS_MAX];

	viewer_free(viewer);
	*viewer = (struct viewer){ session, access_copy(&client->access), vm->id };
	text_copy(viewer->name, sizeof(viewer->name), vm->name);
	if (!operator->viewer_timer.handle)
		runtime_timer_arm(operator->runtime, &operator->viewer_timer, LOOK_MS, look,
				  operator);
}

void control_viewers_free(struct control *operator)
{
	runtime_timer_stop(operator->runtime, &operator->viewer_timer);
	for (size_t i = 0; i < ARRAY_SIZE(operator->viewers); i++)
		viewer_free(&operator->viewers[i]);
}
