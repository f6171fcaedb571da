/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/cpu_features.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"

/* ---------------------------------------------------------------- sets */

/* The name at the front; len 0: there is none. */
struct name {
	const char *at;
	size_t len;
};

static struct name set_first_name(const char *set)
{
	return (struct name){ set, strcspn(set, " ") };
}

static const char *set_after_name(struct name name)
{
	return name.at + name.len + (name.at[name.len] == ' ');
}

/* An end comes after every name. */
static int feature_compare(struct name a, struct name b)
{
	size_t least = a.len < b.len ? a.len : b.len;
	int order;

	if (!a.len || !b.len)
		return !a.len - !b.len;
	order = memcmp(a.at, b.at, least);
	return order ? order : (a.len > b.len) - (a.len < b.len);
}

static void set_append_name(struct buf *out, struct name name)
{
	if (out->len)
		buf_append_byte(out, ' ');
	buf_append(out, name.at, name.len);
}

/* Selects the names that are only in a, in both, or only in b. */
static char *sets_merge(const char *a, const char *b, bool only_a, bool both, bool only_b)
{
	struct buf out = { 0 };

	while (*a || *b) {
		struct name x = set_first_name(a), y = set_first_name(b);
		int order = feature_compare(x, y);

		if (order < 0 ? only_a : order == 0 && both)
			set_append_name(&out, x);
		else if (order > 0 && only_b)
			set_append_name(&out, y);
		if (order <= 0)
			a = set_after_name(x);
		if (order >= 0)
			b = set_after_name(y);
	}
	return buf_steal_str(&out);
}

char *cpu_set_and(const char *a, const char *b)
{
	return sets_merge(a, b, false, true, false);
}

char *cpu_set_or(const char *a, const char *b)
{
	return sets_merge(a, b, true, true, true);
}

char *cpu_set_minus(const char *a, const char *b)
{
	return sets_merge(a, b, true, false, false);
}

static int feature_sort_compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

char *cpu_set(const char *const *names, size_t n)
{
	_cleanup_(freep) const char **sorted = mem_new_array(const char *, n);
	struct buf out = { 0 };

	for (size_t i = 0; i < n; i++)
		sorted[i] = names[i];
	if (n > 1)
		qsort(sorted, n, sizeof(*sorted), feature_sort_compare);
	for (size_t i = 0; i < n; i++)
		if (*sorted[i] && (i == 0 || strcmp(sorted[i], sorted[i - 1]) != 0))
			set_append_name(&out, (struct name){ sorted[i], strlen(sorted[i]) });
	return buf_steal_str(&out);
}

size_t cpu_set_size(const char *set)
{
	size_t n = 0;

	for (; *set; set = set_after_name(set_first_name(set)))
		n++;
	return n;
}

bool cpu_set_has(const char *set, const char *name)
{
	size_t len = strlen(name);

	for (; *set; set = set_after_name(set_first_name(set)))
		if (set_first_name(set).len == len && memcmp(set, name, len) == 0)
			return true;
	return false;
}

/* ---------------------------------------------------------------- what is given */

/*
 * To run guests in a guest, and what belongs to that; to halt without the host's knowing; memory
 * whose keys stay in the processor (SGX); and what ties a guest to where it runs (CPU_TIE).
 */
static const char *const never =
	"avic decodeassists flushbyasid " CPU_TIE " lbrv monitor npt nrip-save pause-filter "
	"pfthreshold sgx sgx-aex-notify sgx-debug sgx-edeccssa sgx-exinfo sgx-kss sgx-mode64 "
	"sgx-provisionkey sgx-tokenkey sgx1 sgx2 sgxlc svm svme-addr-chk tsc-scale v-vmsave-vmload "
	"vgif vmcb-clean vmx";

/*
 * A register of Intel's, and what it tells. KVM emulates it on AMD's processors, too, on which
 * Windows does not expect it and may crash; so QEMU gives it there from 10.1 on only if asked to.
 */
static const char *const intels =
	"arch-capabilities bhi-no fb-clear fbsdp-no gds-no ibrs-all its-no mds-no pbrsb-no "
	"pschange-mc-no psdp-no rdctl-no rfds-clear rfds-no rsba sbdr-ssdp-no skip-l1dfl-vmentry "
	"ssb-no taa-no tsx-ctrl";

/* Hygon's are made after AMD's. */
const char *cpu_emulated(const char *vendor)
{
	return strcmp(vendor, "AMD") == 0 || strcmp(vendor, "Hygon") == 0 ? intels : "";
}

/* The part of these features that a guest may have, wherever it is to go on. */
static char *without_never(const char *features, const char *vendor)
{
	_cleanup_(freep) char *fit = cpu_set_minus(features, never);

	return cpu_set_minus(fit, cpu_emulated(vendor));
}

void cpu_choice_free(struct cpu_choice *choice)
{
	free(choice->vendor);
	free(choice->model);
	free(choice->require);
	free(choice->disable);
	free(choice->features);
	*choice = (struct cpu_choice){ 0 };
}

static size_t sets_distance(const char *a, const char *b)
{
	_cleanup_(freep) char *differing = sets_merge(a, b, true, false, true);

	return cpu_set_size(differing);
}

/* With equal distances the first name wins, so that all nodes choose the same. */
static bool is_nearer(const struct cpu *cpu, const struct cpu *than, const char *features)
{
	size_t a = sets_distance(cpu->basic, features);
	size_t b = sets_distance(than->basic, features);

	return a < b || (a == b && strcmp(cpu->model, than->model) < 0);
}

static bool is_known_to_all(const struct cpu *nodes, size_t n, const struct cpu *cpu)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(nodes[i].vendor, cpu->vendor) == 0 && *nodes[i].known &&
		    !cpu_set_has(nodes[i].known, cpu->model))
			return false;
	return true;
}

/* By its name the guest's processor is told; where not all know one, the least far off must do. */
static const struct cpu *find_nearest(const struct cpu *nodes, size_t n, const char *vendor,
				      const char *features, bool known)
{
	const struct cpu *nearest = NULL;

	for (size_t i = 0; i < n; i++)
		if (strcmp(nodes[i].vendor, vendor) == 0 &&
		    (!known || is_known_to_all(nodes, n, &nodes[i])) &&
		    (!nearest || is_nearer(&nodes[i], nearest, features)))
			nearest = &nodes[i];
	return nearest;
}

bool cpu_common(const struct cpu *nodes, size_t n, const char *vendor, struct cpu_choice *ret)
{
	char *common = NULL;
	const struct cpu *nearest;

	for (size_t i = 0; i < n; i++) {
		char *before = common;

		if (strcmp(nodes[i].vendor, vendor) != 0)
			continue;
		common = before ? cpu_set_and(before, nodes[i].features)
				: without_never(nodes[i].features, vendor);
		free(before);
	}
	if (!common)
		return false;
	nearest = find_nearest(nodes, n, vendor, common, true);
	if (!nearest)
		nearest = find_nearest(nodes, n, vendor, common, false);
	*ret = (struct cpu_choice){
		.vendor = mem_strdup(vendor),
		.model = mem_strdup(nearest->model),
		.require = cpu_set_minus(common, nearest->basic),
		.disable = cpu_set_minus(nearest->basic, common),
		.features = common,
	};
	return true;
}

uint32_t cpu_address_bits(const struct cpu *nodes, size_t n, const char *vendor)
{
	uint32_t least = UINT32_MAX;

	for (size_t i = 0; i < n; i++)
		if (strcmp(nodes[i].vendor, vendor) == 0 && nodes[i].address_bits < least)
			least = nodes[i].address_bits;
	return least == UINT32_MAX ? 0 : least;
}

/*
 * A list of what is allowed, for one of what is hidden would have to grow with each new processor.
 * These models imply nothing else; what is disabled by name is there to be read, but for the last
 * two of AMD's.
 */
static const struct {
	const char *vendor, *model, *disable;
} legacy[] = {
	{ "Intel", "kvm64", "avx misalignsse popcnt sse4.1 sse4.2 ssse3 xsave" },
	{ "AMD", "Opteron_G2",
	  "3dnow 3dnowext abm fma4 misalignsse popcnt rdtscp sse4.1 sse4a ssse3 svm xop" },
};

bool cpu_2008r2(const char *vendor, struct cpu_choice *ret)
{
	for (size_t i = 0; i < ARRAY_SIZE(legacy); i++) {
		if (strcmp(legacy[i].vendor, vendor) != 0)
			continue;
		*ret = (struct cpu_choice){
			.vendor = mem_strdup(vendor),
			.model = mem_strdup(legacy[i].model),
			.require = mem_strdup(""),
			.disable = mem_strdup(legacy[i].disable),
		};
		return true;
	}
	return false;
}
