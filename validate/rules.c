/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "validate/rules.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "validate/clocks.h"

enum { WORDS_SHOWN = 8, LINKS = 8 };

#define BIT(i) (UINT64_C(1) << (i))

/* ---------------------------------------------------------------- saying */

static void verdict_note(struct check_verdict *verdict, enum check_result result)
{
	if (result > verdict->result)
		verdict->result = result;
}

static void verdict_append(struct check_verdict *verdict, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
static void verdict_append(struct check_verdict *verdict, const char *format, ...)
{
	va_list args;

	if (verdict->detail.len)
		buf_append_str(&verdict->detail, "; ");
	va_start(args, format);
	buf_vprintf(&verdict->detail, format, args);
	va_end(args);
}

static void verdict_blame(struct check_verdict *verdict, enum check_result result, size_t node)
{
	verdict_note(verdict, result);
	if (result > CHECK_PASS)
		verdict->nodes[result] |= BIT(node);
}

/* "n1, n2" */
static void append_node_names(struct buf *out, const struct cluster_facts *site, uint64_t nodes)
{
	const char *between = "";

	for (size_t i = 0; i < site->nodes_n; i++) {
		if (!(nodes & BIT(i)))
			continue;
		buf_printf(out, "%s%s", between, site->nodes[i].name);
		between = ", ";
	}
}

static const char *unit_of(const struct check *check)
{
	return check->unit ? check->unit : "";
}

/* ---------------------------------------------------------------- looking */

/* The next finding that the check is about; begin with { 0 }. */
struct walk {
	size_t node, next;
	const struct finding *finding;
};

static bool check_next_finding(const struct check *check, const struct cluster_facts *site,
			       struct walk *at)
{
	for (; at->node < site->nodes_n; at->node++, at->next = 0) {
		const struct node_findings *node = &site->nodes[at->node];

		if (check->of_hosts && node->is_witness)
			continue;
		while (at->next < node->findings.n) {
			at->finding = &node->findings.items[at->next++];
			if (strcmp(at->finding->name, check->finding) == 0 && *at->finding->value)
				return true;
		}
	}
	return false;
}

/* The nodes that have one value of one thing. */
struct group {
	const char *of, *value, *peer;
	uint64_t nodes;
};

static size_t group_up(const struct check *check, const struct cluster_facts *site,
		       struct group **ret)
{
	struct group *groups = NULL;
	struct walk at = { 0 };
	size_t n = 0, i;

	while (check_next_finding(check, site, &at)) {
		for (i = 0; i < n; i++)
			if (strcmp(groups[i].of, at.finding->of) == 0 &&
			    strcmp(groups[i].value, at.finding->value) == 0)
				break;
		if (i == n) {
			groups = mem_resize(groups, n + 1, sizeof(*groups));
			groups[n++] = (struct group){ at.finding->of, at.finding->value,
						      at.finding->peer, 0 };
		}
		groups[i].nodes |= BIT(at.node);
	}
	*ret = groups;
	return n;
}

/* ---------------------------------------------------------------- of each node by itself */

static void verdict_blame_group(const struct check *check, const struct cluster_facts *site,
				const struct group *group, enum check_result result,
				struct check_verdict *verdict)
{
	_cleanup_(buf_free) struct buf names = { 0 };

	verdict_note(verdict, result);
	if (result <= CHECK_PASS)
		return;
	verdict->nodes[result] |= group->nodes;
	append_node_names(&names, site, group->nodes);
	verdict_append(verdict, "%s: %s%s%s%s", buf_str(&names), group->of, *group->of ? ": " : "",
		       group->value, unit_of(check));
}

void judge_trouble(const struct check *check, const struct cluster_facts *site,
		   struct check_verdict *verdict)
{
	_cleanup_(freep) struct group *groups = NULL;
	size_t n = group_up(check, site, &groups);

	for (size_t i = 0; i < n; i++)
		verdict_blame_group(check, site, &groups[i],
				    strcmp(groups[i].value, "yes") == 0 ? CHECK_PASS : check->level,
				    verdict);
}

static void judge_number(const struct check *check, const struct cluster_facts *site, bool is_most,
			 struct check_verdict *verdict)
{
	_cleanup_(freep) struct group *groups = NULL;
	size_t n = group_up(check, site, &groups);

	for (size_t i = 0; i < n; i++) {
		uint64_t number = strtoull(groups[i].value, NULL, 10);
		bool fails = check->fail && (is_most ? number >= check->fail
						     : number <= check->fail);
		bool warns = check->warn && (is_most ? number >= check->warn
						     : number <= check->warn);

		verdict_blame_group(check, site, &groups[i],
				    fails   ? CHECK_FAIL
				    : warns ? CHECK_WARN
					    : CHECK_PASS,
				    verdict);
	}
}

void judge_most(const struct check *check, const struct cluster_facts *site,
		struct check_verdict *verdict)
{
	judge_number(check, site, true, verdict);
}

void judge_least(const struct check *check, const struct cluster_facts *site,
		 struct check_verdict *verdict)
{
	judge_number(check, site, false, verdict);
}

void judge_speed(const struct check *check, const struct cluster_facts *site,
		 struct check_verdict *verdict)
{
	judge_number(check, site, false, verdict);
	if (verdict->result != CHECK_PASS)
		return;
	for (struct walk at = { 0 }; check_next_finding(check, site, &at);)
		verdict_append(verdict, "%s to %s: %s%s", site->nodes[at.node].name, at.finding->of,
			       at.finding->value, unit_of(check));
}

void judge_tried(const struct check *check, const struct cluster_facts *site,
		 struct check_verdict *verdict)
{
	_cleanup_(freep) struct group *groups = NULL;
	_cleanup_(buf_free) struct buf names = { 0 };
	size_t n = group_up(check, site, &groups);
	uint64_t others = 0;

	for (size_t i = 0; i < site->nodes_n; i++)
		others |= check->of_hosts && site->nodes[i].is_witness ? 0 : BIT(i);
	for (size_t i = 0; i < n; i++) {
		bool is_date = *groups[i].value >= '0' && *groups[i].value <= '9';

		others &= ~groups[i].nodes;
		verdict_blame_group(check, site, &groups[i], is_date ? CHECK_PASS : check->level,
				    verdict);
	}
	if (verdict->result != CHECK_PASS)
		return;
	for (struct walk at = { 0 }; check_next_finding(check, site, &at);)
		verdict_append(verdict, "%s: %s%s%s", site->nodes[at.node].name, at.finding->of,
			       *at.finding->of ? " " : "", at.finding->value);
	append_node_names(&names, site, others);
	if (others)
		verdict_append(verdict, "never tested: %s", buf_str(&names));
}

/* ---------------------------------------------------------------- of nodes beside each other */

/* The nodes that have such a thing at all. */
static uint64_t owners_of(const struct group *groups, size_t n, const char *of)
{
	uint64_t owners = 0;

	for (size_t i = 0; i < n; i++)
		if (strcmp(groups[i].of, of) == 0)
			owners |= groups[i].nodes;
	return owners;
}

/* The majority's value counts as intended; with a tie, or a single node, none does. */
static uint64_t odd_ones(const struct group *groups, size_t n, const char *of)
{
	uint64_t owners = owners_of(groups, n, of), all = 0, most = 0;
	int best = 0;

	for (size_t i = 0; i < n; i++) {
		int here = __builtin_popcountll(groups[i].nodes);

		if (strcmp(groups[i].of, of) != 0 || groups[i].nodes == owners)
			continue;
		if (here >= best)
			most = here == best ? 0 : groups[i].nodes;
		best = here > best ? here : best;
		all |= groups[i].nodes;
	}
	return most == all ? all : all & ~most;
}

static void say_group(const struct cluster_facts *site, const struct check *check,
		      const struct group *group, struct check_verdict *verdict)
{
	_cleanup_(buf_free) struct buf names = { 0 };

	append_node_names(&names, site, group->nodes);
	verdict_append(verdict, "%s%s%s%s on %s", group->of, *group->of ? ": " : "", group->value,
		       unit_of(check), buf_str(&names));
}

/* The nodes that the check is about. */
static uint64_t check_nodes(const struct check *check, const struct cluster_facts *site)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < site->nodes_n; i++)
		if (!check->of_hosts || !site->nodes[i].is_witness)
			nodes |= BIT(i);
	return nodes;
}

void judge_same(const struct check *check, const struct cluster_facts *site,
		struct check_verdict *verdict)
{
	_cleanup_(freep) struct group *groups = NULL;
	size_t n = group_up(check, site, &groups);

	for (size_t i = 0; i < n; i++) {
		verdict_note(verdict, CHECK_PASS);
		/* A machine may have two cards of a kind that differ, if all machines have. */
		if (groups[i].nodes == owners_of(groups, n, groups[i].of))
			continue;
		verdict_note(verdict, check->level);
		if (check->level > CHECK_PASS)
			verdict->nodes[check->level] |= odd_ones(groups, n, groups[i].of);
		say_group(site, check, &groups[i], verdict);
	}
	if (n == 1 && groups[0].nodes == check_nodes(check, site))
		verdict_append(verdict, "%s%s%s%s", groups[0].of, *groups[0].of ? ": " : "",
			       groups[0].value, unit_of(check));
	else if (n == 1)
		say_group(site, check, &groups[0], verdict);
}

void judge_distinct(const struct check *check, const struct cluster_facts *site,
		    struct check_verdict *verdict)
{
	_cleanup_(freep) struct group *groups = NULL;
	size_t n = group_up(check, site, &groups);

	for (size_t i = 0; i < n; i++) {
		bool is_shared = groups[i].nodes & (groups[i].nodes - 1);

		verdict_blame_group(check, site, &groups[i], is_shared ? check->level : CHECK_PASS,
				    verdict);
	}
}

static bool set_has_word(const char *set, const char *word, size_t len)
{
	for (const char *at = set; *at; at += strspn(at, " ")) {
		size_t here = strcspn(at, " ");

		if (here == len && strncmp(at, word, len) == 0)
			return true;
		at += here;
	}
	return false;
}

/* Adds words that the others have and this one lacks, each only once. */
static size_t append_missing_words(const char *own, const char *theirs, struct buf *out, size_t n)
{
	for (const char *at = theirs; *at; at += strspn(at, " ")) {
		size_t len = strcspn(at, " ");

		if (!set_has_word(own, at, len) && !set_has_word(buf_str(out), at, len)) {
			buf_append_str(out, out->len ? " " : "");
			buf_append(out, at, len);
			n++;
		}
		at += len;
	}
	return n;
}

/* A text without words is a set, too, so these are not walked by what they say. */
void judge_set(const struct check *check, const struct cluster_facts *site,
	       struct check_verdict *verdict)
{
	for (size_t i = 0; i < site->nodes_n; i++) {
		const char *own = findings_value(&site->nodes[i].findings, check->finding);
		_cleanup_(buf_free) struct buf missing = { 0 };
		size_t n = 0;

		if (!own || (check->of_hosts && site->nodes[i].is_witness))
			continue;
		verdict_note(verdict, CHECK_PASS);
		for (size_t k = 0; k < site->nodes_n; k++) {
			const char *theirs =
				findings_value(&site->nodes[k].findings, check->finding);

			if (theirs && !(check->of_hosts && site->nodes[k].is_witness))
				n = append_missing_words(own, theirs, &missing, n);
		}
		if (!n)
			continue;
		verdict_blame(verdict, check->level, i);
		if (n > WORDS_SHOWN)
			verdict_append(verdict, "%s lacks %zu that other nodes have",
				       site->nodes[i].name, n);
		else
			verdict_append(verdict, "%s lacks %s", site->nodes[i].name,
				       buf_str(&missing));
	}
}

/* ---------------------------------------------------------------- clocks */

/* With two nodes it is unknown which one is right, so both are named. */
void judge_clock(const struct check *check, const struct cluster_facts *site,
		 struct check_verdict *verdict)
{
	uint64_t clocks[SITE_NODES_MAX];
	struct walk at = { 0 };
	size_t n = 0;

	while (n < SITE_NODES_MAX && check_next_finding(check, site, &at))
		clocks[n++] = strtoull(at.finding->value, NULL, 10);
	if (n < 2)
		return;
	verdict_note(verdict, CHECK_PASS);
	for (at = (struct walk){ 0 }; check_next_finding(check, site, &at);) {
		int64_t ahead = clocks_ahead_ms(clocks, n, strtoull(at.finding->value, NULL, 10));
		uint64_t off = ahead > 0 ? (uint64_t)ahead : -(uint64_t)ahead;

		if (off < check->warn)
			continue;
		verdict_blame(verdict, off >= check->fail ? CHECK_FAIL : CHECK_WARN, at.node);
		verdict_append(verdict, "%s is %" PRIu64 ".%" PRIu64 " s %s",
			       site->nodes[at.node].name, off / 1000, off / 100 % 10,
			       ahead > 0 ? "ahead" : "behind");
	}
}

/* ---------------------------------------------------------------- special ones */

void judge_kvm(const struct check *check, const struct cluster_facts *site,
	       struct check_verdict *verdict)
{
	uint64_t with = 0, without = 0;
	struct walk at = { 0 };

	while (check_next_finding(check, site, &at))
		*(strcmp(at.finding->value, "yes") == 0 ? &with : &without) |= BIT(at.node);
	if (!with && !without)
		return;
	verdict->result = !without ? CHECK_PASS : with ? CHECK_FAIL : CHECK_WARN;
	verdict->nodes[verdict->result] = without;
	if (!without)
		return;
	append_node_names(&verdict->detail, site, without);
	buf_append_str(&verdict->detail, ": no KVM, so guests are emulated, which is very slow");
}

void judge_autostart(const struct check *check, const struct cluster_facts *site,
		     struct check_verdict *verdict)
{
	struct walk at = { 0 };

	verdict_note(verdict, CHECK_PASS);
	while (check_next_finding(check, site, &at)) {
		for (size_t i = 0; i < site->findings.n; i++) {
			const struct finding *vm = &site->findings.items[i];

			if (strcmp(vm->name, "vm") != 0 ||
			    strcmp(vm->value, at.finding->value) != 0)
				continue;
			verdict_blame(verdict, check->level, at.node);
			verdict_append(verdict, "%s: libvirt starts %s at boot",
				       site->nodes[at.node].name, vm->value);
		}
	}
}

/* The first of those that would fail together. */
static bool is_another(const struct findings *findings, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (strcmp(findings->items[i].name, findings->items[at].name) == 0 &&
		    strcmp(findings->items[i].value, findings->items[at].value) == 0)
			return false;
	return true;
}

void judge_proofs(const struct check *check, const struct cluster_facts *site,
		  struct check_verdict *verdict)
{
	for (size_t i = 0; i < site->nodes_n; i++) {
		const struct findings *findings = &site->nodes[i].findings;
		const char *only = NULL;
		size_t n = 0;

		if (site->nodes[i].is_witness)
			continue;
		for (size_t k = 0; k < findings->n; k++) {
			if (strcmp(findings->items[k].name, check->finding) != 0 ||
			    !is_another(findings, k))
				continue;
			only = findings->items[k].of;
			n++;
		}
		verdict_blame(verdict, n == 0 ? CHECK_FAIL : n == 1 ? CHECK_WARN : CHECK_PASS, i);
		if (n == 0)
			verdict_append(verdict, "%s: none", site->nodes[i].name);
		else if (n == 1)
			verdict_append(verdict, "%s: only %s", site->nodes[i].name, only);
	}
}

/* ---------------------------------------------------------------- ways between nodes */

/* The quantity that is measured, which decides its limits. */
enum measure {
	MEASURE_NUMBER,
	MEASURE_TURN,			/* a token has that before it on its way round all nodes */
	MEASURE_ONCE,
};

static uint64_t token_of(const struct cluster_facts *site, const struct walk *at)
{
	const char *token = findings_value(&site->nodes[at->node].findings, "token");

	return token ? strtoull(token, NULL, 10) : 0;
}

static enum check_result finding_rate(const struct check *check, const struct cluster_facts *site,
				      const struct walk *at, enum measure measure)
{
	uint64_t number = strtoull(at->finding->value, NULL, 10);
	uint64_t turns = measure == MEASURE_TURN ? site->nodes_n : 1;
	uint64_t token_ms = token_of(site, at);

	if (measure == MEASURE_NUMBER)
		return check->fail && number >= check->fail ? CHECK_FAIL
		       : number >= check->warn		    ? CHECK_WARN
							    : CHECK_PASS;
	if (!token_ms)
		return CHECK_NONE;
	return number * turns * check->warn >= token_ms * 1000 ? CHECK_WARN : CHECK_PASS;
}

/* One end of ways, of one link: the nodes at the other ends. Both ends measure there and back. */
struct end {
	uint64_t peers, bad;
	uint64_t worst;
	enum check_result result;
};

static bool is_to_blame(const struct end *end)
{
	return end->bad && end->bad == end->peers;
}

static void say_measure(const struct check *check, uint64_t number, uint64_t token_ms,
			enum measure measure, struct check_verdict *verdict)
{
	if (measure == MEASURE_NUMBER)
		buf_printf(&verdict->detail, "%" PRIu64 "%s", number, unit_of(check));
	else
		buf_printf(&verdict->detail,
			   "%" PRIu64 " ms, with a token timeout of %" PRIu64 " ms",
			   number / 1000, token_ms);
}

/* The node at the other end; false: it is of another link, or to none that is known. */
static bool find_peer(const struct cluster_facts *site, const struct finding *finding,
		      unsigned long link, size_t *ret_to)
{
	if (finding->link != (long)link)
		return false;
	for (size_t i = 0; i < site->nodes_n; i++) {
		if (strcmp(site->nodes[i].name, finding->peer) != 0)
			continue;
		*ret_to = i;
		return true;
	}
	return false;
}

static void count_end(struct end *end, size_t peer, uint64_t number, enum check_result result)
{
	end->peers |= BIT(peer);
	if (result <= CHECK_PASS)
		return;
	end->bad |= BIT(peer);
	end->worst = number > end->worst ? number : end->worst;
	end->result = result > end->result ? result : end->result;
}

/* A node that is bad to all is the one to look at; without one, each way is named. */
static void judge_link(const struct check *check, const struct cluster_facts *site,
		       unsigned long link, enum measure measure, struct check_verdict *verdict)
{
	struct end ends[SITE_NODES_MAX] = { 0 };
	uint64_t token_ms = 0;
	size_t to;

	for (struct walk at = { 0 }; check_next_finding(check, site, &at);) {
		enum check_result result = finding_rate(check, site, &at, measure);
		uint64_t number = strtoull(at.finding->value, NULL, 10);

		if (result == CHECK_NONE || !find_peer(site, at.finding, link, &to))
			continue;
		verdict_note(verdict, CHECK_PASS);
		token_ms = token_of(site, &at);
		count_end(&ends[at.node], to, number, result);
		count_end(&ends[to], at.node, number, result);
	}
	for (size_t i = 0; i < site->nodes_n; i++) {
		if (!is_to_blame(&ends[i]))
			continue;
		verdict_blame(verdict, ends[i].result, i);
		verdict_append(verdict, "%s, link %lu: ", site->nodes[i].name, link);
		say_measure(check, ends[i].worst, token_ms, measure, verdict);
	}
	for (struct walk at = { 0 }; check_next_finding(check, site, &at);) {
		enum check_result result = finding_rate(check, site, &at, measure);

		if (result <= CHECK_PASS || !find_peer(site, at.finding, link, &to) ||
		    is_to_blame(&ends[at.node]) || is_to_blame(&ends[to]))
			continue;
		verdict_blame(verdict, result, at.node);
		verdict_blame(verdict, result, to);
		verdict_append(verdict, "%s, %s: ", site->nodes[at.node].name, at.finding->of);
		say_measure(check, strtoull(at.finding->value, NULL, 10), token_ms, measure,
			    verdict);
	}
}

static void judge_links(const struct check *check, const struct cluster_facts *site,
			enum measure measure, struct check_verdict *verdict)
{
	for (unsigned long link = 0; link < LINKS; link++)
		judge_link(check, site, link, measure, verdict);
}

void judge_loss(const struct check *check, const struct cluster_facts *site,
		struct check_verdict *verdict)
{
	judge_links(check, site, MEASURE_NUMBER, verdict);
}

void judge_latency(const struct check *check, const struct cluster_facts *site,
		   struct check_verdict *verdict)
{
	judge_links(check, site, MEASURE_TURN, verdict);
}

void judge_gap(const struct check *check, const struct cluster_facts *site,
	       struct check_verdict *verdict)
{
	judge_links(check, site, MEASURE_ONCE, verdict);
}

static bool is_same_link(const struct finding *a, const struct finding *b)
{
	return a->link == b->link && (a->link != FINDING_NO_LINK || strcmp(a->of, b->of) == 0);
}

/* The most on any way of that link; from: of one node, or of all. */
static uint64_t best_of(const struct check *check, const struct cluster_facts *site,
			const struct finding *like, const size_t *from)
{
	struct walk at = { 0 };
	uint64_t best = 0;

	while (check_next_finding(check, site, &at)) {
		uint64_t size = strtoull(at.finding->value, NULL, 10);

		if (is_same_link(like, at.finding) && (!from || *from == at.node) && size > best)
			best = size;
	}
	return best;
}

/* A node that is small to all is the one to look at; without one, each way is named. */
void judge_mtu(const struct check *check, const struct cluster_facts *site,
	       struct check_verdict *verdict)
{
	bool are_small = false;

	for (int turn = 0; turn < 2 && !are_small; turn++) {
		for (struct walk at = { 0 }; check_next_finding(check, site, &at);) {
			uint64_t size = strtoull(at.finding->value, NULL, 10);
			uint64_t best = best_of(check, site, at.finding, NULL);

			verdict_note(verdict, CHECK_PASS);
			if (!size || size == best ||
			    (!turn && best_of(check, site, at.finding, &at.node) == best))
				continue;
			are_small = true;
			verdict_blame(verdict, check->level, at.node);
			verdict_append(verdict, "%s, %s: %" PRIu64 " bytes, elsewhere %" PRIu64,
				       site->nodes[at.node].name, at.finding->of, size, best);
		}
	}
}

/* ---------------------------------------------------------------- names and ports of others */

/*
 * "n3: TCP 16514, …": a node that no other reaches is blamed; else the node that cannot reach it.
 */
void judge_ports(const struct check *check, const struct cluster_facts *site,
		 struct check_verdict *verdict)
{
	_cleanup_(freep) struct group *groups = NULL;
	size_t n = group_up(check, site, &groups);

	for (size_t i = 0; i < n; i++) {
		_cleanup_(buf_free) struct buf names = { 0 };
		uint64_t nodes = groups[i].nodes;
		bool is_reached = false;

		verdict_note(verdict, CHECK_PASS);
		if (strcmp(groups[i].value, "yes") == 0)
			continue;
		append_node_names(&names, site, nodes);
		for (size_t k = 0; k < n; k++)
			is_reached |= strcmp(groups[k].of, groups[i].of) == 0 &&
				      strcmp(groups[k].value, "yes") == 0;
		for (size_t k = 0; !is_reached && k < site->nodes_n; k++)
			if (groups[i].peer && strcmp(site->nodes[k].name, groups[i].peer) == 0)
				nodes = BIT(k);
		verdict_note(verdict, check->level);
		verdict->nodes[check->level] |= nodes;
		verdict_append(verdict, "%s: %s to %s", groups[i].of, groups[i].value,
			       buf_str(&names));
	}
}

static bool is_unknown(const struct group *group)
{
	return strcmp(group->value, FINDING_NOT_FOUND) == 0 ||
	       strcmp(group->value, FINDING_NO_ANSWER) == 0;
}

/*
 * The cluster needs no names, so that none need be known, and a network without a way out may
 * reach no name server.
 */
void judge_names(const struct check *check, const struct cluster_facts *site,
		 struct check_verdict *verdict)
{
	_cleanup_(freep) struct group *groups = NULL;
	size_t n = group_up(check, site, &groups);

	for (size_t i = 0; i < n; i++) {
		bool is_good = strcmp(groups[i].value, "yes") == 0 || is_unknown(&groups[i]);

		for (size_t k = 0; is_unknown(&groups[i]) && k < n; k++)
			is_good &= is_unknown(&groups[k]) ||
				   strcmp(groups[k].of, groups[i].of) != 0;
		verdict_blame_group(check, site, &groups[i], is_good ? CHECK_PASS : check->level,
				    verdict);
	}
}
