/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/forecast.h"

#include "base/cleanup.h"

enum { FINE = 16 };
/* The windows that each average spans, and those that stored history counts as. */
enum { FAST_WINDOWS = 4, SLOW_WINDOWS = 16, VARIANCE_WINDOWS = 64, SEED_WINDOWS = 12 };

/* A young average weighs all of its windows equally. */
static int64_t average_in(int64_t average, int64_t value, uint32_t windows, uint32_t span)
{
	return average + (value - average) / (windows < span ? windows : span);
}

void forecast_learn(struct forecast_model *model, uint32_t cpu)
{
	int64_t value = (int64_t)(cpu < FORECAST_CPU_MOST ? cpu : FORECAST_CPU_MOST) * FINE;
	int64_t error = value - model->slow;
	uint32_t n = model->windows += model->windows < VARIANCE_WINDOWS;

	model->slow = (int32_t)average_in(model->slow, value, n, SLOW_WINDOWS);
	model->fast = (int32_t)average_in(model->fast, value, n, FAST_WINDOWS);
	/* One window shows no variance, so a deviation of a quarter is assumed. */
	if (n == 1) {
		model->variance = value * value / 16;
		return;
	}
	model->variance = average_in(model->variance, error * error, n, VARIANCE_WINDOWS);
	model->covariance =
		average_in(model->covariance, error * model->error, n, VARIANCE_WINDOWS);
	model->error = (int32_t)error;
}

void forecast_seed(struct forecast_model *model, uint32_t mean, uint64_t variance)
{
	if (model->windows >= SEED_WINDOWS || mean > FORECAST_CPU_MOST ||
	    variance / FORECAST_CPU_MOST > FORECAST_CPU_MOST)
		return;
	*model = (struct forecast_model){ .slow = (int32_t)mean * FINE,
					  .fast = (int32_t)mean * FINE,
					  .windows = SEED_WINDOWS,
					  .variance = (int64_t)variance * FINE * FINE };
}

/* The mean follows the last windows as far as this load's changes have tended to last. */
struct forecast forecast_of(const struct forecast_model *model)
{
	enum { ALL = 256 };
	int64_t lasts = model->covariance <= 0		       ? 0
			: model->covariance >= model->variance ? ALL
							       : model->covariance * ALL /
									 model->variance;
	int64_t mean = model->slow + (model->fast - model->slow) * lasts / ALL;

	return (struct forecast){ mean / FINE, model->variance / FINE / FINE };
}

int64_t forecast_deviation(int64_t variance)
{
	int64_t root = 0;

	if (variance <= 0)
		return 0;
	for (int bit = (63 - __builtin_clzll((uint64_t)variance)) / 2; bit >= 0; bit--) {
		uint64_t tried = (uint64_t)root | UINT64_C(1) << bit;

		root = tried * tried <= (uint64_t)variance ? (int64_t)tried : root;
	}
	return root;
}

/*
 * 1 / (1 + exp(1.7 z)) for each quarter of a deviation z. That is close to the normal distribution,
 * with the longer tail that real load has.
 */
static const int32_t tail[] = {
	524288, 414524, 313978, 229012, 161969, 111873, 75945, 50927, 33864, 22390, 14747, 9688,
	6354, 4163, 2725, 1783, 1167, 763, 499, 326, 213, 139, 91, 60, 39, 25, 17, 11, 7, 5, 3,
	2, 1, 1, 1, 0,
};

int64_t forecast_chance(struct forecast load, int64_t limit)
{
	/* VMs rise and fall together a little, which their own variances do not show. */
	enum { COMMON_PART = 40, BETWEEN = 256 };
	int64_t common = limit / COMMON_PART + 1, chance = 0;
	int64_t deviation = forecast_deviation(load.variance + common * common);
	int64_t away = load.mean < limit ? limit - load.mean : load.mean - limit;
	int64_t at = away * 4 * BETWEEN / (deviation ? deviation : 1), i = at / BETWEEN;

	if (i + 1 < (int64_t)ARRAY_SIZE(tail))
		chance = tail[i] - (tail[i] - tail[i + 1]) * (at % BETWEEN) / BETWEEN;
	return load.mean < limit ? chance : FORECAST_CERTAIN - chance;
}
