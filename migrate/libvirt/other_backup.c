/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/other_backup.h"

#include "base/cleanup.h"
#include "migrate/libvirt/connection.h"
#include "process/clock.h"

enum { END_MS = 20000, LOOK_MS = 20 };

bool other_backup_runs(virDomainPtr domain)
{
	int type = VIR_DOMAIN_JOB_NONE, n = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
	virTypedParameterPtr params = NULL;

	if (virDomainGetJobStats(domain, &type, &params, &n, 0) < 0)
		return false;
	virTypedParamsGetInt(params, n, VIR_DOMAIN_JOB_OPERATION, &operation);
	virTypedParamsFree(params, n);
	return type != VIR_DOMAIN_JOB_NONE && operation == VIR_DOMAIN_JOB_OPERATION_BACKUP;
}

static void end_backup(virDomainPtr domain, struct outcome *ret)
{
	uint64_t until_ms = clock_ms() + END_MS;

	virDomainAbortJob(domain);
	while (other_backup_runs(domain)) {
		if (clock_ms() >= until_ms) {
			outcome_set(ret, OUTCOME_REFUSED,
				    "another tool is backing up the VM, and libvirt did not abort "
				    "that job within %d s: the backup target may be hung",
				    END_MS / 1000);
			return;
		}
		clock_sleep(LOOK_MS);
	}
	outcome_set(ret, OUTCOME_BACKUP_ENDED, "another tool's backup of the VM had to be aborted");
}

bool other_backup_spares(virConnectPtr conn, const char *uuid, bool may_end, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;

	if (connection_domain(conn, uuid, &domain) < 0 || !other_backup_runs(domain))
		return true;
	if (may_end)
		end_backup(domain, ret);
	else
		outcome_set(ret, OUTCOME_REFUSED,
			    "another tool is backing up the VM, and libvirt cannot migrate it "
			    "during a backup: wait for the backup, or abort it with virsh "
			    "domjobabort %s on the VM's node",
			    virDomainGetName(domain));
	return false;
}
