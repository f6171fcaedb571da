/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The work for a migration with local disks (clusterd/core/vm/carry/carry.h), but for the copy. */
#include <errno.h>
#include <string.h>

#include "agents/vm/carry/disk_copy.h"
#include "agents/vm/snapshot/mirror_fault.h"
#include "agents/vm/vm.h"
#include "base/mem.h"
#include "domain/hardware.h"
#include "domain/volume_path.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/local_disk.h"
#include "wire/limits.h"
#include "wire/message.h"

/* NULL: nothing in its definition is against the copy of this local disk. */
static const char *definition_obstacle(const Wire__Disk *disk, const char *const *shared, size_t n)
{
	if (strcmp(disk->kind, "block") == 0)
		return "is a block device, and only files can be copied";
	if (strcmp(disk->kind, "file") != 0)
		return "is specified through a libvirt pool: specify it by its path (clusterctl vm "
		       "edit)";
	if (disk->n_chain)
		return "has a backing file: flatten the image first (virsh blockpull)";
	if (disk->shareable)
		return "is shareable, and other guests would keep writing to the old copy";
	if (domain_path_on_volume(disk->source, shared, n, NULL))
		return "is reached through a symbolic link on a volume: use its real path "
		       "(clusterctl vm edit)";
	return strlen(disk->source) > WIRE_STRING_MAX ? "has a path of more than 255 bytes" : NULL;
}

static int measure_disk(virDomainPtr domain, const Wire__Disk *disk, Wire__Carry *found,
			struct buf *why)
{
	Wire__CarriedDisk *carried = wire_new(&wire__carried_disk__descriptor);
	virDomainBlockInfo info;
	int r;

	found->disks[found->n_disks++] = carried;
	wire_set(&carried->target, disk->target);
	wire_set(&carried->file, disk->source);
	wire_set(&carried->format, disk->format);
	r = disk_copy_measure(carried, why);
	if (r < 0)
		return r;
	if (virDomainGetBlockInfo(domain, disk->target, &info, 0) < 0) {
		buf_printf(why, "libvirt did not report the size of disk %s: %s", disk->target,
			   connection_error());
		return -EIO;
	}
	if (info.capacity == carried->size)
		return 0;
	buf_printf(why, "disk %s (%s) cannot be copied, because its size differs from what the "
		   "guest sees; it may be encrypted", disk->target, disk->source);
	return -EOPNOTSUPP;
}

/* Lists the local disks of the guest as it runs now. */
static int measure_guest(virConnectPtr conn, const char *uuid, const char *const *shared, size_t n,
			 Wire__Carry *found, struct buf *why)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(wire_freep) Wire__Essence *live = NULL;
	_cleanup_(freep) char *xml = NULL;
	char unread[VM_WHY_SIZE];
	int r = 0;

	if (connection_domain(conn, uuid, &domain) == 0)
		xml = virDomainGetXMLDesc(domain, 0);
	if (!xml ||
	    domain_essence_read(xml, strlen(xml), NULL, &live, unread, sizeof(unread)) < 0) {
		buf_printf(why, "the VM's definition cannot be read: %s",
			   xml ? unread : connection_error());
		return -EIO;
	}
	if (mirror_fault_threatens(domain, uuid, unread, sizeof(unread))) {
		buf_append_str(why, unread);
		return -EOPNOTSUPP;
	}
	found->disks = mem_new_array(Wire__CarriedDisk *, live->n_disks);
	for (size_t i = 0; r == 0 && i < live->n_disks; i++) {
		const Wire__Disk *disk = live->disks[i];
		const char *obstacle;

		if (!local_disk_first(conn, &live->disks[i], 1, shared, n))
			continue;
		obstacle = definition_obstacle(disk, shared, n);
		if (obstacle)
			buf_printf(why, "disk %s (%s) %s", disk->target, disk->source, obstacle);
		r = obstacle ? -EOPNOTSUPP : measure_disk(domain, disk, found, why);
	}
	return r;
}

static bool are_same_disks(const Wire__Carry *a, const Wire__Carry *b)
{
	for (size_t i = 0; a->n_disks == b->n_disks && i < a->n_disks; i++)
		if (strcmp(a->disks[i]->target, b->disks[i]->target) != 0 ||
		    strcmp(a->disks[i]->file, b->disks[i]->file) != 0 ||
		    a->disks[i]->size != b->disks[i]->size)
			return false;
	return a->n_disks == b->n_disks;
}

bool vm_carry_begin(struct request *request, virConnectPtr conn, struct outcome *ret)
{
	const Wire__DomMigrate *ask = request->body->migrate;
	const struct disk_copy copy = { request->guest->uuid, ask->carry, true };
	_cleanup_(wire_freep) Wire__Carry *now = wire_new(&wire__carry__descriptor);
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = measure_guest(conn, copy.uuid, (const char *const *)ask->shared_paths,
			      ask->n_shared_paths, now, &why);

	if (r == 0 && !are_same_disks(now, ask->carry))
		buf_append_str(&why, "they have changed since the migration started; try again");
	else if (r == 0 && disk_copy_tag(&copy, &why) == 0)
		return true;
	outcome_set(ret, OUTCOME_REFUSED, "the VM's disks cannot be moved: %s", buf_str(&why));
	return false;
}

/* Only a local file is guarded against a start on other nodes (Vm.ran_on). */
static int check_local(const Wire__DomCarry *ask, struct buf *why)
{
	for (size_t i = 0; i < ask->carry->n_disks; i++) {
		const char *file = ask->carry->disks[i]->file;

		if (local_disk_is(file, (const char *const *)ask->shared_paths,
				  ask->n_shared_paths))
			continue;
		buf_printf(why, "%s would be on storage that other nodes may share: choose a node "
			   "where that directory is local", file);
		return -EXDEV;
	}
	return 0;
}

static int prepare_destination(const Wire__DomCarry *ask, const struct disk_copy *copy,
			       struct buf *why)
{
	int r = disk_copy_check(copy, why);

	if (r < 0 || ask->carry->plan)
		return r;
	r = disk_copy_make(copy, why);
	return r < 0 ? r : check_local(ask, why);
}

static int do_work(struct request *request, struct libvirt_connection *link,
		   Wire__AgentReply *reply, struct buf *said)
{
	const Wire__DomCarry *ask = request->body->carry;
	const struct disk_copy copy = { request->guest->uuid, ask->carry, ask->is_source };
	char why[VM_WHY_SIZE];
	virConnectPtr conn;
	pid_t pid;

	switch (ask->work) {
	case WIRE__DOM_CARRY__WORK__MEASURE:
		if (agent_connect(request->agent, link, &conn, why) < 0) {
			buf_append_str(said, why);
			return -EIO;
		}
		reply->measured = wire_new(&wire__carry__descriptor);
		return measure_guest(conn, copy.uuid, (const char *const *)ask->shared_paths,
				     ask->n_shared_paths, reply->measured, said);
	case WIRE__DOM_CARRY__WORK__MAKE:
		return prepare_destination(ask, &copy, said);
	case WIRE__DOM_CARRY__WORK__CONFIRM:
		return disk_copy_confirm(&copy, said);
	case WIRE__DOM_CARRY__WORK__DROP:
		if (ask->carry->keeps_both || qemu_process_find(copy.uuid, &pid) == -ESRCH)
			return disk_copy_drop(&copy, said);
		buf_append_str(said, "a process of the guest may still be using the file");
		return -EBUSY;
	default:
		buf_append_str(said, "the agent does not support this step");
		return -EINVAL;
	}
}

void vm_do_carry(struct request *request, struct libvirt_connection *link)
{
	_cleanup_(wire_freep) Wire__AgentReply *reply = wire_new(&wire__agent_reply__descriptor);
	_cleanup_(buf_free) struct buf said = { 0 };
	int r = -EBUSY;

	if (!request->body->carry->carry) {
		buf_append_str(&said, "the request specifies no disks");
	} else if (atomic_exchange(&request->guest->in_carry, true)) {
		/* Work that has outlived its deadline must not make a file after its deletion. */
		buf_append_str(&said, "an earlier job on the VM's files has not finished");
	} else {
		r = do_work(request, link, reply, &said);
		atomic_store(&request->guest->in_carry, false);
	}
	if (r < 0) {
		reply->code = WIRE__AGENT_REPLY__CODE__FAILED;
		wire_free(steal_ptr(reply->measured));
	}
	vm_set_text(&reply->text, buf_str(&said));
	request_answer(request, reply);
}
