/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vault/alarm.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "backup/peer/room.h"
#include "backup/store.h"
#include "backup/vault/clock.h"
#include "backup/vault/expire.h"
#include "base/mem.h"
#include "base/text.h"
#include "process/clock.h"
#include "process/run.h"

enum { PROGRAM_MS = 60000, ERRORS_MAX = 400 };

/* The last arrivals of one cluster; 0: none. */
struct heard {
	uint64_t point_ms, records_ms;
};

/* A time in the future is from a wrong clock, and must not silence the alarm for years. */
static void hear(uint64_t *last_ms, uint64_t at_ms)
{
	if (at_ms <= clock_wall_ms() + VAULT_DAY_MS)
		*last_ms = MAX(*last_ms, at_ms);
}

static void hear_directory(const char *path, struct heard *heard)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(argv_free) struct argv names = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };

	backup_catalogue_read(path, &catalogue, &why);
	for (size_t i = 0; i < catalogue.n; i++)
		hear(&heard->point_ms, catalogue.points[i]->arrived_ms);
	if (!catalogue.n)
		backup_directory_list(path, &names);
	for (size_t i = 0; i < names.count; i++)
		hear(&heard->records_ms, vault_records_arrival(path, names.items[i]));
}

/* Cluster backups go on by themselves after an intruder has ended those of the VMs. */
static void judge_cluster(const struct vault_settings *settings, const char *name,
			  struct heard heard, struct argv *problems)
{
	uint64_t last_ms = heard.point_ms ?: heard.records_ms, now_ms = clock_wall_ms();
	char time[TEXT_QUANTITY_SIZE];

	if (!last_ms)
		argv_addf(problems, "%s has not sent any backup yet", name);
	else if (now_ms > last_ms + settings->silent_ms)
		argv_addf(problems, "%s has sent no %s for %s: check that cluster", name,
			  heard.point_ms ? "VM backup" : "backup",
			  text_format_ms(time, now_ms - last_ms));
}

static void find_problems(const struct vault_settings *settings, struct argv *problems)
{
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	struct heard heard[VAULT_CLUSTERS_MAX] = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };

	if (vault_clock_judge(settings->directory, clock_wall_ms(), &why) ||
	    backup_store_list(settings->directory, &vms, &why) < 0) {
		argv_add(problems, buf_str(&why));
		return;
	}
	for (size_t i = 0; i < vms.n; i++) {
		_cleanup_(freep) char *owner = peer_room_owner(vms.items[i].path);
		const struct peer_partner *cluster = vault_settings_find(settings, owner ?: "");

		if (cluster)
			hear_directory(vms.items[i].path, &heard[cluster - settings->clusters]);
	}
	for (size_t i = 0; i < settings->n_clusters; i++) {
		const char *name = settings->clusters[i].name;

		if (vault_settings_find(settings, name) == &settings->clusters[i])
			judge_cluster(settings, name, heard[i], problems);
	}
}

int vault_check(const char *folder, const struct vault_settings *settings, struct buf *why)
{
	_cleanup_(argv_free) struct argv problems = { 0 };
	char time[TEXT_QUANTITY_SIZE];

	find_problems(settings, &problems);
	for (size_t i = 0; i < problems.count; i++)
		puts(problems.items[i]);
	if (!problems.count)
		printf("No cluster has been silent for more than %s.\n",
		       text_format_ms(time, settings->silent_ms));
	fflush(stdout);
	return problems.count ? backup_fail(why, -ETIME, "the check has found a problem") : 0;
}

static bool tell_program(const char *program, const char *problem)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct run run = { .argv = &words, .errors_max = ERRORS_MAX,
				 .death_signal = SIGKILL };
	int r;

	argv_add_all(&words, program, problem, NULL);
	r = run_program(&run, NULL, 0, PROGRAM_MS, &result);
	if (r == 0 && result.exited && !result.status)
		return true;
	fprintf(stderr, "%s has failed, and is run again in an hour: %s\n", program,
		r < 0 ? strerror(-r) : buf_str(&result.errors));
	return false;
}

void vault_alarm_run(const struct vault_settings *settings, struct vault_alarm *alarm)
{
	_cleanup_(argv_free) struct argv problems = { 0 };
	bool is_told = true;

	find_problems(settings, &problems);
	alarm->problems = MIN(alarm->problems, problems.count);
	if (problems.count == alarm->problems && clock_ms() < alarm->told_ms + VAULT_DAY_MS)
		return;
	for (size_t i = 0; i < problems.count; i++) {
		/* The journal takes this prefix as the priority of an error. */
		fprintf(stderr, "<3>%s\n", problems.items[i]);
		is_told &= !settings->alarm || tell_program(settings->alarm, problems.items[i]);
	}
	if (is_told)
		*alarm = (struct vault_alarm){ clock_ms(), problems.count };
}
