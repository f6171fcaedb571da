/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How a guest is asked to end or to boot anew: by the agent in it, if there is one, else by its
 * power button.
 *
 * Once its agent was asked, libvirt waits up to a minute for the end of the guest, and one of the
 * 20 workers of libvirtd waits with it. So a few guests at a time are asked that way; when many are
 * to end, the others get the power button first, and their agents as soon as it is their turn.
 */
#include <stdlib.h>

#include "agents/vm/vm.h"
#include "base/mem.h"
#include "migrate/libvirt/lifecycle.h"

enum { PRESSES_MAX = 4 };

/* It outlives the request: libvirt may wait longer than that may take. */
struct press {
	struct job job;
	struct agent *agent;
	struct guest *guest;
	int life; /* of the guest, see lifecycle_hears() */
};

bool vm_press_begin(struct agent *agent, struct guest *guest)
{
	bool may;

	pthread_mutex_lock(&agent->lock);
	may = !guest->pressed && agent->presses < PRESSES_MAX;
	agent->presses += may;
	guest->pressed |= may;
	pthread_mutex_unlock(&agent->lock);
	return may;
}

void vm_press_end(struct agent *agent, struct guest *guest)
{
	pthread_mutex_lock(&agent->lock);
	agent->presses--;
	guest->pressed = false;
	pthread_mutex_unlock(&agent->lock);
}

static void run_press(struct job *job, struct libvirt_connection *link)
{
	struct press *press = (struct press *)job;
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	if (agent_connect(press->agent, link, &conn, why) < 0)
		return;
	upkeep_before_shutdown(press->guest, conn);
	lifecycle_ask_agent(conn, press->guest->uuid, press->life);
}

static void press_is_late(struct job *job)
{
}

static void free_press(struct job *job)
{
	struct press *press = (struct press *)job;

	vm_press_end(press->agent, press->guest);
	free(press);
}

/* False: its turn has not come, or it was asked and libvirt still waits. */
static bool ask_agent(struct agent *agent, struct guest *guest, int life)
{
	struct press *press;

	if (!vm_press_begin(agent, guest))
		return false;
	press = mem_new(struct press);
	*press = (struct press){
		.job = { .run = run_press, .late = press_is_late, .free = free_press },
		.agent = agent,
		.guest = guest,
		.life = life,
	};
	if (pool_submit(agent->pool, POOL_LONG, &press->job) == 0)
		return true;
	free_press(&press->job);
	return false;
}

void vm_press(struct agent *agent, struct guest *guest, virConnectPtr conn, struct outcome *ret)
{
	int life = lifecycle_hears(conn, guest->uuid, ret);

	if (life >= 0 && !ask_agent(agent, guest, life))
		lifecycle_button(conn, guest->uuid, ret);
}
