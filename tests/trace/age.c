/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/trace/age.h"

#include <assert.h>

#include "base/cleanup.h"
#include "wire/message.h"

static struct persist put_of(uint32_t table, uint64_t id, const ProtobufCMessage *record)
{
	struct persist put = { .kind = PERSIST_PUT, .table = table, .id = id };

	wire_pack(record, &put.data);
	return put;
}

static struct persist put_of_cluster(const void *packed, size_t size)
{
	_cleanup_(wire_freep) ProtobufCMessage *record = NULL;

	wire_unpack(&wire__cluster__descriptor, packed, size, &record);
	assert(record);
	((Wire__Cluster *)(void *)record)->clock_ms += AGE_MS;
	return put_of(WIRE__TABLE__TABLE_CLUSTER, 1, record);
}

static struct persist put_of_event(uint64_t id)
{
	Wire__Event event = WIRE__EVENT__INIT;

	event.id = id;
	event.subject = (char *)"cluster";
	event.text = (char *)"ten years have passed";
	return put_of(WIRE__TABLE__TABLE_EVENT, id, &event.base);
}

static struct persist put_of_operation(uint64_t id)
{
	Wire__Operation operation = WIRE__OPERATION__INIT;

	operation.id = id;
	operation.kind = WIRE__OPERATION__KIND__FENCE_TEST;
	operation.outcome = WIRE__OPERATION__OUTCOME__DONE;
	return put_of(WIRE__TABLE__TABLE_OPERATION, id, &operation.base);
}

void age_store(const void *cluster, size_t size, uint64_t start,
	       void (*write)(void *context, const struct persist *persist), void *context)
{
	struct persist all[] = {
		{ .kind = PERSIST_CUT },
		{ .kind = PERSIST_PROMISE, .value = start },
		{ .kind = PERSIST_APPLIED, .value = start, .epoch = start },
		put_of_cluster(cluster, size),
		put_of_event(start),
		put_of_operation(start),
	};

	for (size_t i = 0; i < ARRAY_SIZE(all); i++) {
		write(context, &all[i]);
		buf_free(&all[i].data);
	}
}
