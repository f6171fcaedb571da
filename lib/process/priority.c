/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process/priority.h"

#include <linux/ioprio.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { NICE = 5, DISK_LEVEL_LAST = 7, MEMORY_KILLER_SCORE = 500 };

void priority_give_way(void)
{
	FILE *score = fopen("/proc/self/oom_score_adj", "we");

	if (getpriority(PRIO_PROCESS, 0) < NICE)
		setpriority(PRIO_PROCESS, 0, NICE);
	syscall(SYS_ioprio_set, IOPRIO_WHO_PROCESS, 0,
		IOPRIO_PRIO_VALUE(IOPRIO_CLASS_BE, DISK_LEVEL_LAST));
	if (!score)
		return;
	fprintf(score, "%d\n", MEMORY_KILLER_SCORE);
	fclose(score);
}
