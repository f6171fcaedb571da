/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/host_memory.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"

/*
 * The memory that the node itself needs: 2 GiB or a twentieth, whichever is more, but never more
 * than a quarter, or nothing would be left on a small test machine.
 */
static uint64_t host_reserve_mib(uint64_t mib)
{
	uint64_t part = mib / 20 > 2048 ? mib / 20 : 2048;

	return part < mib / 4 ? part : mib / 4;
}

static uint64_t meminfo_kib(const char *root, const char *key)
{
	_cleanup_(freep) char *path = mem_printf("%s/proc/meminfo", root);
	FILE *file = fopen(path, "re");
	uint64_t total = 0;
	char line[200];

	while (file && fgets(line, sizeof(line), file))
		if (strncmp(line, key, strlen(key)) == 0)
			sscanf(line + strlen(key), "%" SCNu64, &total);
	if (file)
		fclose(file);
	return total;
}

uint64_t host_memory_available(const char *root)
{
	return meminfo_kib(root, "MemAvailable:") * 1024;
}

static uint64_t hugepages_read_number(const char *root, const char *pool, const char *name)
{
	_cleanup_(freep) char *path =
		mem_printf("%s/sys/kernel/mm/hugepages/%s/%s", root, pool, name);
	FILE *file = fopen(path, "re");
	uint64_t number = 0;

	if (!file)
		return 0;
	if (fscanf(file, "%" SCNu64, &number) != 1)
		number = 0;
	fclose(file);
	return number;
}

/* Surplus pages come and go with the processes that use them. */
static uint64_t pool_pages(const char *root, const char *pool)
{
	uint64_t all = hugepages_read_number(root, pool, "nr_hugepages");
	uint64_t surplus = hugepages_read_number(root, pool, "surplus_hugepages");

	return surplus < all ? all - surplus : 0;
}

/* Returns what the pools of all sizes have: only guests that ask for them can have it. */
static uint64_t gather_pools(const char *root, Wire__NodeFacts *facts)
{
	_cleanup_(freep) char *path = mem_printf("%s/sys/kernel/mm/hugepages", root);
	DIR *dir = opendir(path);
	uint64_t all_kib = 0, kib;
	struct dirent *entry;

	while (dir && (entry = readdir(dir))) {
		uint64_t pool_kib;

		if (sscanf(entry->d_name, "hugepages-%" SCNu64 "kB", &kib) != 1)
			continue;
		pool_kib = pool_pages(root, entry->d_name) * kib;
		all_kib += pool_kib;
		if (kib == 2048)
			facts->pages_2m_mib = pool_kib / 1024;
		if (kib == 1024 * 1024)
			facts->pages_1g_mib = pool_kib / 1024;
	}
	if (dir)
		closedir(dir);
	return all_kib / 1024;
}

void host_memory_gather(const char *root, Wire__NodeFacts *facts)
{
	uint64_t total = meminfo_kib(root, "MemTotal:") / 1024, pools = gather_pools(root, facts);

	facts->memory_mib = total - host_reserve_mib(total);
	facts->memory_mib -= pools < facts->memory_mib ? pools : facts->memory_mib;
}
