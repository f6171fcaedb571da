/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what the daemon gives to libcpg, and which views it makes of Corosync's reports. */
#include "clusterd/cpg_private.h"

#include "base/cleanup.h"
#include "tests/unit/unit.h"

/* cpg_mcast_joined() copies them behind its own header, into an array of 64. */
enum { LIBCPG_PARTS_MAX = 63 };

static struct {
	struct runtime runtime;
	struct process_group group;
	bool busy;
	size_t frames, most_parts;
	struct buf views;
	uint64_t now_ms, frame_ms;
} test;

cs_error_t __wrap_cpg_mcast_joined(cpg_handle_t handle, cpg_guarantee_t guarantee,
				   const struct iovec *parts, unsigned int n);
cs_error_t __wrap_cpg_context_get(cpg_handle_t handle, void **ret_context);

cs_error_t __wrap_cpg_mcast_joined(cpg_handle_t handle, cpg_guarantee_t guarantee,
				   const struct iovec *parts, unsigned int n)
{
	if (test.busy)
		return CS_ERR_TRY_AGAIN;
	for (unsigned int i = 0; i < n; i++)
		CU_ASSERT_EQUAL(*(const uint8_t *)parts[i].iov_base, test.frames++);
	if (n > test.most_parts)
		test.most_parts = n;
	qb_loop_stop(test.runtime.loop);
	return CS_OK;
}

cs_error_t __wrap_cpg_context_get(cpg_handle_t handle, void **ret_context)
{
	*ret_context = &test.group;
	return CS_OK;
}

static void on_event(void *context, struct event *event)
{
	if (event->kind == EVENT_VIEW)
		buf_append_str(&test.views, event->view.ring_only ? "ring " : "view ");
	if (event->kind == EVENT_FRAME) {
		buf_append_str(&test.views, "f");
		test.now_ms += test.frame_ms;
	}
}

static void on_gather(void *context, bool on)
{
	buf_append_str(&test.views, on ? "(" : ")");
}

uint64_t __wrap_clock_ms(void);
uint64_t __wrap_clock_ms(void)
{
	return test.now_ms;
}

static void begin(void)
{
	test.frames = test.most_parts = 0;
	test.runtime = (struct runtime){ .loop = qb_loop_create(), .event = on_event,
					 .gather = on_gather };
	test.group = (struct process_group){ .runtime = &test.runtime, .joined = true };
	test.group.inbox_tail = &test.group.inbox;
	test.group.outbox_tail = &test.group.outbox;
}

static void end(void)
{
	process_group_drop_outbox(&test.group);
	qb_loop_destroy(test.runtime.loop);
	buf_free(&test.views);
}

/* Corosync takes nothing while a ring forms, which can last for minutes. */
static void test_many_frames_wait(void)
{
	begin();
	test.busy = true;
	for (uint8_t i = 0; i < 200; i++) {
		struct buf frame = { 0 };

		buf_append(&frame, &i, 1);
		process_group_send(&test.group, &frame, 1);
	}
	test.busy = false;
	qb_loop_run(test.runtime.loop);
	CU_ASSERT_EQUAL(test.frames, 200);
	CU_ASSERT_EQUAL(test.most_parts, LIBCPG_PARTS_MAX);
	end();
}

/* Reports, a letter each: members, ring, frame. Returns the views that they make. */
static const char *views_of(const char *reports)
{
	static const struct cpg_address members[] = { { .nodeid = 1 }, { .nodeid = 2 } };
	static const uint32_t ring[] = { 1, 2 };
	const cpg_model_v1_data_t *model = &process_group_inbox_model;
	char frame[1] = "";

	buf_reset(&test.views);
	for (; *reports; reports++)
		if (*reports == 'm')
			model->cpg_confchg_fn(0, NULL, members, 2, NULL, 0, NULL, 0);
		else if (*reports == 'r')
			model->cpg_totem_confchg_fn(0, (struct cpg_ring_id){ 1, 4 }, 2, ring);
		else
			model->cpg_deliver_fn(0, NULL, 1, 1, frame, sizeof(frame));
	while (test.group.inbox)
		process_group_work_inbox(&test.group);
	return buf_str(&test.views);
}

static void test_a_ring_alone_is_a_view(void)
{
	begin();
	CU_ASSERT_STRING_EQUAL(views_of("mr"), "view ");
	CU_ASSERT_STRING_EQUAL(views_of("fmr"), "view ring ");
	CU_ASSERT_STRING_EQUAL(views_of("r"), "view ");
	CU_ASSERT_STRING_EQUAL(views_of("mfr"), "view view ");
	end();
}

static void test_one_step_is_one_message(void)
{
	struct buf frames[3] = { 0 };

	begin();
	for (uint8_t i = 0; i < 3; i++)
		buf_append(&frames[i], &i, 1);
	process_group_send(&test.group, frames, 3);
	CU_ASSERT_EQUAL(test.frames, 3);
	CU_ASSERT_EQUAL(test.most_parts, 3);
	end();
}

static void deliver(unsigned frames)
{
	const struct frame_header header = { .type = FRAME_READY };
	_cleanup_(buf_free) struct buf frame = { 0 }, message = { 0 };
	Wire__Ready body = WIRE__READY__INIT;

	CU_ASSERT_EQUAL_FATAL(frame_encode(&header, &body.base, &frame), 0);
	while (frames--)
		buf_append(&message, frame.data, frame.len);
	process_group_inbox_model.cpg_deliver_fn(0, NULL, 1, 1, message.data, message.len);
}

static void test_one_message_is_one_write(void)
{
	begin();
	deliver(3);
	deliver(1);
	deliver(2);
	CU_ASSERT_STRING_EQUAL(views_of(""), "(fff)f(ff)");
	/* No write waits while others have their turn in the loop. */
	test.frame_ms = 10;
	deliver(5);
	CU_ASSERT_STRING_EQUAL(views_of(""), "(ff)(ff)f");
	end();
}

UNIT_MAIN("clusterd/cpg", { "many frames wait", test_many_frames_wait },
	  { "a ring alone is a view", test_a_ring_alone_is_a_view },
	  { "one step is one message", test_one_step_is_one_message },
	  { "one message is one write", test_one_message_is_one_write })
