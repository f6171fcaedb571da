/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/bootstrap.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/core.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/runtime.h"
#include "messages/message.h"
#include "process/clock.h"
#include "wire/message.h"

enum { WORD_MAX = 256 };

/* ---------------------------------------------------------------- nodes */

/* The next word up to a comma; false at the end. */
static bool next_node_field(const char **at, char *word, size_t size)
{
	size_t len = strcspn(*at, ",");

	if (**at == '\0')
		return false;
	snprintf(word, size, "%.*s", (int)(len < size ? len : size - 1), *at);
	*at += len;
	if (**at == ',')
		++*at;
	return true;
}

static bool take_link(struct bootstrap_node *node, const char *address)
{
	return node->links_n < RING_LINKS_MAX && text_valid_address(address) &&
	       !text_address_flaw(address) &&
	       text_copy(node->links[node->links_n++], sizeof(node->links[0]), address) == 0;
}

static bool parse_node_option(struct bootstrap_node *node, const char *word)
{
	if (strncmp(word, "link=", 5) == 0)
		return take_link(node, word + 5);
	if (strcmp(word, "learner") == 0)
		node->learner = true;
	else if (strcmp(word, "witness") == 0)
		node->witness = true;
	else
		return strncmp(word, "domain=", 7) == 0 &&
		       text_valid_name(word + 7, sizeof(node->domain) - 1) &&
		       text_copy(node->domain, sizeof(node->domain), word + 7) == 0;
	return true;
}

static bool parse_node_spec(const char *text, struct bootstrap_node *node)
{
	const char *at = strchr(text, '=');
	char word[WORD_MAX];
	uint64_t id;

	if (!at || at == text || (size_t)(at - text) >= sizeof(word))
		return false;
	snprintf(word, sizeof(word), "%.*s", (int)(at - text), text);
	if (text_parse_uint(word, 1, GENESIS_NODES_MAX, &id) < 0)
		return false;
	node->id = (uint32_t)id;
	at++;
	if (!next_node_field(&at, word, sizeof(word)) ||
	    !text_valid_name(word, sizeof(node->name) - 1))
		return false;
	snprintf(node->name, sizeof(node->name), "%.63s", word);
	if (!next_node_field(&at, word, sizeof(word)) || !text_valid_address(word))
		return false;
	snprintf(node->address, sizeof(node->address), "%s", word);
	while (next_node_field(&at, word, sizeof(word)))
		if (!parse_node_option(node, word))
			return false;
	return true;
}

int bootstrap_add_node(struct bootstrap *genesis, const char *text, char *ret_why, size_t size)
{
	struct bootstrap_node node = { 0 };
	const char *flaw;

	if (!parse_node_spec(text, &node)) {
		snprintf(ret_why, size, "'%.100s' is not a valid node: use "
			 "ID=NAME,ADDRESS[,domain=X][,link=ADDRESS][,learner][,witness], where ID "
			 "is the Corosync node id, 1 to %d",
			 text, GENESIS_NODES_MAX);
		return -EINVAL;
	}
	flaw = text_address_flaw(node.address);
	if (flaw) {
		snprintf(ret_why, size, "The address %s of node %" PRIu32 " (%s) is %s: specify an "
			 "address that the other nodes can reach", node.address, node.id, node.name,
			 flaw);
		return -EINVAL;
	}
	for (size_t i = 0; i < genesis->nodes_n; i++)
		if (genesis->nodes[i].id == node.id ||
		    strcmp(genesis->nodes[i].name, node.name) == 0 ||
		    text_same_address(genesis->nodes[i].address, node.address)) {
			snprintf(ret_why, size,
				 "Node %" PRIu32 " (%s) has the same id, name or address as node "
				 "%" PRIu32 " (%s): each must be unique",
				 node.id, node.name, genesis->nodes[i].id, genesis->nodes[i].name);
			return -EINVAL;
		}
	if (genesis->nodes_n == GENESIS_NODES_MAX)
		return -EINVAL;
	/* In order of ids. */
	for (size_t i = 0; i <= genesis->nodes_n; i++)
		if (i == genesis->nodes_n || genesis->nodes[i].id > node.id) {
			memmove(&genesis->nodes[i + 1], &genesis->nodes[i],
				(genesis->nodes_n - i) * sizeof(node));
			genesis->nodes[i] = node;
			break;
		}
	genesis->nodes_n++;
	return 0;
}

int bootstrap_set_ring(struct bootstrap *genesis, const char *text, char *ret_why, size_t size)
{
	int error = ring_token(text, &genesis->token_ms);

	if (error)
		snprintf(ret_why, size, "--ring must be lan, fast, or a Corosync token timeout "
			 "from 500ms to 60s, not '%.100s'", text);
	return error;
}

int bootstrap_set_network(struct bootstrap *genesis, const char *text, char *ret_why, size_t size)
{
	_cleanup_(buf_free) struct buf words = { 0 };
	char why[800];
	int error = setting_check(&settings[SET_MIGRATION_NETWORK], text, why, sizeof(why));

	if (error) {
		message_words(why, &words);
		snprintf(ret_why, size, "%s", buf_str(&words));
	} else {
		genesis->migration_network = text;
	}
	return error;
}

/* Ids that are mixed up would have the devices of one node cut the power of another. */
int bootstrap_check_place(const struct bootstrap *genesis, uint32_t node, const char *host,
			  char *ret_why, size_t size)
{
	const struct bootstrap_node *here = NULL, *namesake = NULL;

	for (size_t i = 0; i < genesis->nodes_n; i++) {
		if (genesis->nodes[i].id == node)
			here = &genesis->nodes[i];
		if (runtime_is_host(genesis->nodes[i].name, host))
			namesake = &genesis->nodes[i];
	}
	if (!node || (here && (!namesake || namesake == here)))
		return 0;
	if (here)
		snprintf(ret_why, size,
			 "This node's Corosync id is %" PRIu32 ", which --node assigns to %s, but "
			 "this host is %s, listed with id %" PRIu32 ": give each node the nodeid "
			 "that it has in corosync.conf",
			 node, here->name, namesake->name, namesake->id);
	else
		snprintf(ret_why, size,
			 "This node's Corosync id is %" PRIu32 ", but no --node has that id: "
			 "create the cluster on one of its nodes, and give each node the nodeid "
			 "that it has in corosync.conf",
			 node);
	return -EXDEV;
}

static size_t count_able(const struct bootstrap *genesis)
{
	size_t able = 0;

	for (size_t i = 0; i < genesis->nodes_n; i++)
		able += !genesis->nodes[i].learner;
	return able;
}

bool bootstrap_is_of_two(const struct bootstrap *genesis)
{
	return count_able(genesis) == 2;
}

int bootstrap_voters(const struct bootstrap *genesis, uint32_t voters[GENESIS_VOTERS_MAX],
		     size_t *ret_n, char *ret_why, size_t size)
{
	size_t able = count_able(genesis), n = 0, want;

	if (able == 0) {
		snprintf(ret_why, size, "A cluster needs at least one node that is not a learner: "
			 "specify --node ID=NAME,ADDRESS for each node");
		return -EINVAL;
	}
	want = able >= 5 ? 5 : able >= 3 ? 3 : 1;
	for (size_t i = 0; i < genesis->nodes_n && n < want; i++)
		if (!genesis->nodes[i].learner)
			voters[n++] = genesis->nodes[i].id;
	*ret_n = n;
	return 0;
}

/* ---------------------------------------------------------------- the entry */

static Wire__Node *make_node(const struct bootstrap_node *from, bool with_ring)
{
	Wire__Node *node = wire_new(&wire__node__descriptor);

	node->id = from->id;
	wire_set(&node->name, from->name);
	wire_set(&node->address, from->address);
	wire_set(&node->failure_domain, from->domain);
	node->witness = from->witness;
	node->no_vote = from->learner;
	if (!with_ring)
		return node;
	node->ring_links = mem_new_array(char *, RING_LINKS_MAX);
	for (size_t i = 0; i < from->links_n; i++)
		node->ring_links[node->n_ring_links++] = mem_strdup(from->links[i]);
	if (!from->links_n)
		node->ring_links[node->n_ring_links++] = mem_strdup(from->address);
	return node;
}

static Wire__Cluster *make_cluster(const struct bootstrap *genesis, const char *uuid,
				   uint64_t wall_ms, const uint32_t *voters, size_t voters_n)
{
	Wire__Cluster *cluster = wire_new(&wire__cluster__descriptor);

	cluster->id = 1;
	wire_set(&cluster->uuid, uuid);
	wire_set(&cluster->name, genesis->name);
	cluster->voters = mem_dup(voters, voters_n * sizeof(*voters));
	cluster->n_voters = voters_n;
	cluster->feature_level = feature_table.max;
	cluster->born_ms = wall_ms;
	if (genesis->token_ms) {
		cluster->ring = wire_new(&wire__ring__descriptor);
		cluster->ring->token_ms = genesis->token_ms;
		cluster->ring->coefficient_ms = RING_COEFFICIENT_MS;
		/* Several nodes have formed their ring by files of an administrator. */
		if (genesis->nodes_n == 1)
			cluster->ring->idle_rounds = RING_IDLE_ROUNDS;
	}
	return cluster;
}

static Wire__Setting *make_setting(uint32_t setting, const char *value)
{
	Wire__Setting *record = wire_new(&wire__setting__descriptor);

	record->id = setting + 1;
	wire_set(&record->name, settings[setting].name);
	wire_set(&record->value, value);
	return record;
}

static const char *link_of(const struct bootstrap_node *node, size_t link)
{
	if (!node->links_n && !link)
		return node->address;
	return link < node->links_n ? node->links[link] : NULL;
}

/*
 * Corosync would refuse the file. clusterd/core/cluster/apply_corosync_conf.c checks the same for
 * later nodes.
 */
static int check_links(const struct bootstrap *genesis, char *ret_why, size_t size)
{
	for (size_t i = 0; i < genesis->nodes_n; i++)
		for (size_t link = 0; link < RING_LINKS_MAX; link++) {
			const char *first = link_of(&genesis->nodes[0], link);
			const char *address = link_of(&genesis->nodes[i], link);
			int family = address ? ring_family(address) : 0;

			if (!address || (family && (!first || ring_family(first) == family)))
				continue;
			snprintf(ret_why, size,
				 "With --ring, Corosync needs IP addresses, and a link cannot mix "
				 "IPv4 and IPv6, but %s has %s: specify another address with link=",
				 genesis->nodes[i].name, address);
			return -EINVAL;
		}
	return 0;
}

int bootstrap_command(const struct bootstrap *genesis, const char *uuid, uint64_t wall_ms,
		      Wire__Command **ret, char *ret_why, size_t size)
{
	uint32_t voters[GENESIS_VOTERS_MAX];
	size_t voters_n;
	Wire__Command *command;
	Wire__Genesis *birth;
	int error;

	if (!genesis->name || !text_valid_name(genesis->name, 63)) {
		snprintf(ret_why, size, "A cluster needs a name that consists of letters, digits, "
			 "'.', '_' and '-': specify it with --name");
		return -EINVAL;
	}
	error = genesis->token_ms ? check_links(genesis, ret_why, size) : 0;
	if (!error)
		error = bootstrap_voters(genesis, voters, &voters_n, ret_why, size);
	if (error)
		return error;
	command = wire_new(&wire__command__descriptor);
	birth = wire_new(&wire__genesis__descriptor);
	command->body_case = WIRE__COMMAND__BODY_GENESIS;
	command->genesis = birth;
	command->request = runtime_random();
	command->time_ms = wall_ms;
	command->boot_id = runtime_random();
	wire_set(&command->who, "clusterd --init");
	birth->cluster = make_cluster(genesis, uuid, wall_ms, voters, voters_n);
	birth->nodes = mem_new_array(Wire__Node *, genesis->nodes_n);
	for (size_t i = 0; i < genesis->nodes_n; i++)
		birth->nodes[birth->n_nodes++] =
			make_node(&genesis->nodes[i], genesis->token_ms != 0);
	birth->settings = mem_new_array(Wire__Setting *, 2);
	if (genesis->migration_network)
		birth->settings[birth->n_settings++] =
			make_setting(SET_MIGRATION_NETWORK, genesis->migration_network);
	if (genesis->balances) {
		birth->settings[birth->n_settings] = make_setting(SET_BALANCE_MODE, "automatic");
		birth->settings[birth->n_settings++]->is_preset = true;
	}
	*ret = command;
	return 0;
}

static int found_record(void *context, uint32_t table, uint64_t id, const void *data, size_t size)
{
	return -EEXIST;
}

static int found_entry(void *context, uint64_t index, uint64_t epoch, const void *data,
		       size_t size)
{
	return -EEXIST;
}

/* -EEXIST: there is something. */
static int expect_empty(struct store *store)
{
	uint64_t index, epoch;
	int error;

	store_applied(store, &index, &epoch);
	if (index != 0 || store_promised(store) != 0)
		return -EEXIST;
	error = store_each_record(store, found_record, NULL);
	return error ? error : store_each_entry(store, found_entry, NULL);
}

int bootstrap_check_store(struct store *store, char *ret_why, size_t size)
{
	const char *dir = store_dir(store);
	int error = expect_empty(store);

	if (error && error != -EEXIST) {
		snprintf(ret_why, size, "The store could not be read: %s", strerror(-error));
		return error;
	}
	if (error) {
		snprintf(ret_why, size, "This node already belongs to a cluster, and would lose "
			 "its records by creating a new one. If that is what you want, move its "
			 "store away: " STORE_AWAY,
			 dir, dir, dir);
		return -EEXIST;
	}
	return 0;
}

int bootstrap_write(const struct bootstrap *genesis, struct store *store, char *ret_why,
		    size_t size)
{
	_cleanup_(wire_freep) Wire__Command *command = NULL;
	struct update update;
	char uuid[SHELL_UUID_SIZE];
	int error = bootstrap_check_store(store, ret_why, size);

	if (error)
		return error;
	runtime_uuid(uuid);
	error = bootstrap_command(genesis, uuid, clock_wall_ms(), &command, ret_why, size);
	if (error)
		return error;
	update_init(&update);
	error = core_genesis(command, &update);
	if (!error)
		error = store_write_now(store, update.persists, update.persists_n);
	if (error)
		snprintf(ret_why, size, "The first log entry could not be written: %s",
			 strerror(-error));
	update_reset(&update);
	return error;
}
