/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/dirty_rate.h"

#include <libvirt/virterror.h>

#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"

enum {
	POLL_MS = 100,
	LATE_MS = 3000, /* a result that comes later than that is none */
};

uint64_t dirty_rate_memory(virDomainPtr domain)
{
	virDomainMemoryStatStruct stats[VIR_DOMAIN_MEMORY_STAT_NR];
	int n = virDomainMemoryStats(domain, stats, VIR_DOMAIN_MEMORY_STAT_NR, 0);
	uint64_t most = (uint64_t)virDomainGetMaxMemory(domain) * 1024, used = most;
	char uuid[VIR_UUID_STRING_BUFLEN];
	pid_t pid;

	for (int i = 0; i < n; i++)
		if (stats[i].tag == VIR_DOMAIN_MEMORY_STAT_RSS)
			used = stats[i].val * 1024;
	if (virDomainGetUUIDString(domain, uuid) == 0 && qemu_process_find(uuid, &pid) == 0)
		used += qemu_process_huge_bytes(pid);
	virResetLastError();
	return used < most ? used : most;
}

/* Bytes per second, and one more; 0: there is no result yet. */
static uint64_t read_rate(virDomainPtr domain)
{
	virDomainPtr domains[] = { domain, NULL };
	virDomainStatsRecordPtr *records = NULL;
	int n = virDomainListGetStats(domains, VIR_DOMAIN_STATS_DIRTYRATE, &records, 0);
	int status = VIR_DOMAIN_DIRTYRATE_UNSTARTED;
	long long mib_s = 0;

	if (n == 1) {
		virTypedParamsGetInt(records[0]->params, records[0]->nparams,
				     "dirtyrate.calc_status", &status);
		virTypedParamsGetLLong(records[0]->params, records[0]->nparams,
				       "dirtyrate.megabytes_per_second", &mib_s);
	}
	if (n >= 0)
		virDomainStatsRecordListFree(records);
	virResetLastError();
	if (status != VIR_DOMAIN_DIRTYRATE_MEASURED)
		return 0;
	return ((uint64_t)(mib_s > 0 ? mib_s : 0) << 20) + 1;
}

/* QEMU samples few pages and rounds down, so it may find less changed after a longer time. */
static void add_point(struct forecast_input *input, uint64_t ms, uint64_t bytes)
{
	uint64_t least = input->dirtied_n ? input->dirtied[input->dirtied_n - 1].bytes : 0;

	input->dirtied[input->dirtied_n++] =
		(struct forecast_point){ .ms = ms, .bytes = bytes > least ? bytes : least };
}

void dirty_rate_sample(virDomainPtr domain, unsigned seconds, const atomic_bool *cancel,
		       struct forecast_input *input)
{
	uint64_t end_ms = clock_ms() + seconds * UINT64_C(1000) + LATE_MS, rate = 0;

	if (virDomainStartDirtyRateCalc(domain, (int)seconds,
					VIR_DOMAIN_DIRTYRATE_MODE_PAGE_SAMPLING) < 0) {
		virResetLastError();
		return;
	}
	do {
		clock_sleep(POLL_MS);
		rate = read_rate(domain);
	} while (!rate && clock_ms() < end_ms && !atomic_load(cancel));
	if (rate)
		add_point(input, seconds * UINT64_C(1000), (rate - 1) * seconds);
}
