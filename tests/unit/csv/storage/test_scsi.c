/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading SCSI sense data, and repeating commands. */
#include "csv/storage/scsi.h"

#include <errno.h>
#include <stdbool.h>

#include "tests/unit/unit.h"

static void check_sense(const uint8_t *data, size_t size, uint8_t key, uint8_t code,
			uint8_t qualifier)
{
	struct scsi_sense sense = { 9, 9, 9 };

	scsi_decode_sense(data, size, &sense);
	CU_ASSERT_EQUAL(sense.key, key);
	CU_ASSERT_EQUAL(sense.code, code);
	CU_ASSERT_EQUAL(sense.qualifier, qualifier);
}

static void test_sense(void)
{
	uint8_t fixed[18] = { 0xF0, 0, 0x26, 0, 0, 0, 0, 10, 0, 0, 0, 0, 0x2A, 0x05 };
	const uint8_t descriptor[] = { 0x72, 0x05, 0x24, 0x01, 0, 0, 0, 0 };
	const uint8_t other[18] = { 0x7F, 5, 5, 5 };

	check_sense(fixed, sizeof(fixed), 6, 0x2A, 0x05);
	check_sense(fixed, 8, 6, 0, 0);
	fixed[7] = 0;
	check_sense(fixed, sizeof(fixed), 6, 0, 0);
	check_sense(descriptor, sizeof(descriptor), 5, 0x24, 0x01);
	check_sense(descriptor, 3, 0, 0, 0);
	check_sense(other, sizeof(other), 0, 0, 0);
	check_sense(NULL, 0, 0, 0, 0);
}

static void test_judge(void)
{
	static const struct {
		uint8_t status;
		struct scsi_sense sense;
		int error;
	} cases[] = {
		{ 0x00, { 0 }, 0 },
		{ 0x08, { 0 }, -EBUSY },
		{ 0x18, { 0 }, -EBADE },
		{ 0x28, { 0 }, -EBUSY },
		{ 0x40, { 0 }, -EAGAIN },
		{ 0x30, { 0 }, -EIO },
		{ 0x02, { 0 }, -EIO },
		{ 0x02, { 1, 0x17, 1 }, 0 },
		{ 0x02, { 2, 0x04, 0x0A }, -EBUSY },
		{ 0x02, { 2, 0x3A, 0 }, -EIO },
		{ 0x02, { 3, 0x11, 0 }, -EIO },
		{ 0x02, { 5, 0x20, 0 }, -EOPNOTSUPP },
		{ 0x02, { 5, 0x24, 0 }, -EOPNOTSUPP },
		{ 0x02, { 5, 0x25, 0 }, -ENXIO },
		{ 0x02, { 6, 0x29, 0 }, -EAGAIN },
		{ 0x02, { 7, 0x27, 0 }, -EROFS },
		{ 0x02, { 7, 0x27, 7 }, -ENOSPC },
		{ 0x02, { 13, 0, 0 }, -ENOSPC },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CU_ASSERT_EQUAL(scsi_judge(cases[i].status, &cases[i].sense), cases[i].error);
}

/* ---------------------------------------------------------------- a unit that reads its answers */

struct script {
	const int *answers;
	size_t at;
	uint32_t last_timeout_ms;
	bool closed;
};

static int scenario(void *context, const struct scsi_command *command, struct scsi_sense *ret_sense)
{
	struct script *script = context;
	int answer = script->answers[script->at];

	script->last_timeout_ms = command->timeout_ms;
	script->at++;
	*ret_sense = (struct scsi_sense){ 6, (uint8_t)script->at, 0 };
	return answer;
}

static int play_reset(void *context)
{
	return -EPERM;
}

static void play_close(void *context)
{
	((struct script *)context)->closed = true;
}

static const struct scsi_transport playing = { scenario, play_reset, play_close };

static int run_script(const int *answers, uint32_t timeout_ms, struct script *ret)
{
	const struct scsi_command command = { .cdb_size = 6, .timeout_ms = timeout_ms };
	struct scsi *scsi;
	int r;

	*ret = (struct script){ .answers = answers };
	scsi = scsi_new(&playing, ret);
	r = scsi_run(scsi, &command, NULL);
	CU_ASSERT_EQUAL(scsi_reset(scsi), -EPERM);
	scsi_close(scsi);
	CU_ASSERT_TRUE(ret->closed);
	return r;
}

static void test_repeats(void)
{
	static const int changes[] = { -EAGAIN, -EAGAIN, -EBUSY, 0 };
	static const int lost[] = { -EAGAIN, -ETIMEDOUT };
	int always[40], busy[40];
	struct script script;

	CU_ASSERT_EQUAL(run_script(changes, 0, &script), 0);
	CU_ASSERT_EQUAL(script.at, 4);
	CU_ASSERT_TRUE(script.last_timeout_ms <= 5000);

	/* A command that may have been carried out is not repeated automatically. */
	CU_ASSERT_EQUAL(run_script(lost, 0, &script), -ETIMEDOUT);
	CU_ASSERT_EQUAL(script.at, 2);

	for (size_t i = 0; i < ARRAY_SIZE(always); i++) {
		always[i] = -EAGAIN;
		busy[i] = -EBUSY;
	}
	CU_ASSERT_EQUAL(run_script(always, 60000, &script), -EBUSY);
	CU_ASSERT_EQUAL(run_script(busy, 50, &script), -EBUSY);
	CU_ASSERT_TRUE(script.last_timeout_ms <= 50);
}

static void test_open_device(void)
{
	struct scsi *scsi = NULL;

	CU_ASSERT_EQUAL(scsi_open_device("/dev/null", &scsi), -ENOTBLK);
	CU_ASSERT_EQUAL(scsi_open_device("/dev/no/such/device", &scsi), -ENOENT);
	CU_ASSERT_PTR_NULL(scsi);
}

UNIT_MAIN("storage/scsi", { "sense", test_sense }, { "judge", test_judge },
	  { "repeats", test_repeats }, { "open device", test_open_device })
