/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/selffence/volume_channel.h"

#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/selffence/volume_heartbeat.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "process/clock.h"

enum { AGAIN_MS = 1000, PACKETS_MAX = 2 * BEATS_NODES };

/* ---------------------------------------------------------------- the wanted carriers */

static void carrier_forget_args(struct volume_carrier *carrier)
{
	for (size_t i = 0; i < VOLUME_CHANNEL_ARGS; i++)
		free(steal_ptr(carrier->args[i]));
}

static bool carrier_has_args(const struct volume_carrier *carrier,
			     char *const args[VOLUME_CHANNEL_ARGS])
{
	for (size_t i = 0; i < VOLUME_CHANNEL_ARGS; i++)
		if (!carrier->args[i] != !args[i] ||
		    (args[i] && strcmp(carrier->args[i], args[i]) != 0))
			return false;
	return true;
}

/* A carrier that hangs in the kernel stays until it returns, and is not replaced. */
static void carrier_configure(struct volume_carrier *carrier, char *args[VOLUME_CHANNEL_ARGS])
{
	if (!carrier_has_args(carrier, args)) {
		if (carrier->pid)
			kill(carrier->pid, SIGKILL);
		carrier_forget_args(carrier);
		memcpy(carrier->args, args, sizeof(carrier->args));
		return;
	}
	for (size_t i = 0; i < VOLUME_CHANNEL_ARGS; i++)
		free(args[i]);
}

void volume_channel_order(struct volume_channel *volume_channel, const char *run_dir,
			  const Wire__BeatsOrder *order)
{
	for (size_t i = 0; i < ARRAY_SIZE(volume_channel->carriers); i++) {
		size_t path = i % VOLUME_CHANNEL_PATHS, n = i / VOLUME_CHANNEL_PATHS;
		const Wire__BeatsVolume *volume = n < order->n_volumes ? order->volumes[n] : NULL;
		char *args[VOLUME_CHANNEL_ARGS] = { NULL };

		if (order->on && volume && (path == 0 || volume->place[0] != '/')) {
			args[0] = mem_strdup("clusterd-beat");
			args[1] = mem_strdup(run_dir);
			args[2] = mem_strdup(order->cluster);
			args[3] = mem_printf("%u", order->node);
			args[4] = mem_printf("%llu", (unsigned long long)volume->id);
			args[5] = mem_strdup(volume->place);
			args[6] = mem_printf("%zu", path);
			args[7] = mem_printf("%u", volume->last);
			args[8] = mem_printf("%llu", (unsigned long long)volume->key);
		}
		carrier_configure(&volume_channel->carriers[i], args);
	}
}

/* ---------------------------------------------------------------- their lives */

static void carrier_start(struct volume_carrier *carrier)
{
	posix_spawn_file_actions_t actions;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return;
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, ends[1], BEAT_VOLUME_FD);
	/* The program that runs here, also when another one was installed since. */
	if (posix_spawn(&carrier->pid, "/proc/self/exe", &actions, NULL, carrier->args, environ))
		carrier->pid = 0;
	posix_spawn_file_actions_destroy(&actions);
	close(ends[1]);
	carrier->socket = ends[0];
	if (!carrier->pid)
		close(ends[0]);
}

static void carrier_keep_running(struct volume_carrier *carrier, uint64_t now_ms)
{
	if (carrier->pid && waitpid(carrier->pid, NULL, WNOHANG) != 0) {
		close(carrier->socket);
		carrier->pid = 0;
		carrier->ended_ms = now_ms;
	}
	if (carrier->pid || !carrier->args[0] || now_ms < carrier->ended_ms + AGAIN_MS)
		return;
	carrier_start(carrier);
	if (!carrier->pid)
		carrier->ended_ms = now_ms;
}

/* ---------------------------------------------------------------- what they carry */

static void carrier_receive(const struct volume_carrier *carrier, struct lease_state *beats)
{
	struct heartbeat beat;

	for (int n = 0; n < PACKETS_MAX; n++) {
		if (recv(carrier->socket, &beat, sizeof(beat), MSG_DONTWAIT) != sizeof(beat))
			return;
		lease_read(beats, &beat, clock_ms());
	}
}

static void volume_channel_log_use(struct volume_channel *volume_channel, bool is_used)
{
	if (is_used && !volume_channel->is_used)
		fprintf(stderr, "beat goes-by-volumes reason=\"Corosync sees no majority of the "
			"voters: guests keep running while a majority is reachable through a "
			"volume\"\n");
	if (!is_used && volume_channel->is_used)
		fprintf(stderr, "beat goes-by-corosync reason=\"there is a majority again\"\n");
	volume_channel->is_used = is_used;
}

void volume_channel_turn(struct volume_channel *volume_channel, struct heartbeat_cpg *group)
{
	uint64_t now_ms = clock_ms();
	struct heartbeat beat;
	bool is_apart, writes, has_any = false;

	for (size_t i = 0; i < ARRAY_SIZE(volume_channel->carriers); i++) {
		carrier_keep_running(&volume_channel->carriers[i], now_ms);
		has_any |= volume_channel->carriers[i].args[0] != NULL;
	}
	pthread_mutex_lock(&group->lock);
	for (size_t i = 0; i < ARRAY_SIZE(volume_channel->carriers); i++)
		if (volume_channel->carriers[i].pid)
			carrier_receive(&volume_channel->carriers[i], &group->beats);
	is_apart = lease_is_apart(&group->beats);
	writes = lease_write(&group->beats, now_ms, &beat);
	pthread_mutex_unlock(&group->lock);
	volume_channel_log_use(volume_channel, is_apart && has_any);
	/* A carrier that hangs has a full socket, and gets nothing. */
	for (size_t i = 0; writes && i < ARRAY_SIZE(volume_channel->carriers); i++)
		if (volume_channel->carriers[i].pid)
			send(volume_channel->carriers[i].socket, &beat, sizeof(beat),
			     MSG_NOSIGNAL | MSG_DONTWAIT);
}
