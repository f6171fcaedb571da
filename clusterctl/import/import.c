/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/import.h"

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/client/job.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/import/overlays.h"
#include "clusterctl/vm/definition.h"
#include "clusterctl/vm/discard.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/networks.h"
#include "clusterctl/vm/new_disk.h"
#include "clusterctl/vm/staging.h"
#include "clusterctl/vm/unpack.h"
#include "clusterctl/vm/vm_directory.h"
#include "domain/definition.h"
#include "domain/device/nic.h"
#include "domain/hardware.h"
#include "domain/template.h"
#include "process/clock.h"
#include "wire/limits.h"
#include "wire/message.h"

#include <errno.h>
#include <fcntl.h>
#include <iconv.h>
#include <locale.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum { NAME_MAX_HERE = 32 }; /* of a disk */
enum { ASCII_PER_BYTE = 4 }; /* the two bytes of ½ become " 1/2 " */

/* For the judgement alone: the cluster gives a definition without a uuid one of its own. */
#define SOME_UUID "00000000-0000-4000-8000-000000000000"

const char import_bridge_page[] = "To create one, see 'A bridge for guests' in first-cluster.md";

/* ---- where to ---- */

static const char **texts_of(const json_t *records, const char *(*of)(const json_t *record),
			     size_t *ret_n)
{
	const char **texts = mem_new_array(const char *, json_array_size(records));
	const json_t *record;
	size_t i, n = 0;

	json_array_foreach(records, i, record)
		if (*of(record))
			texts[n++] = of(record);
	*ret_n = n;
	return texts;
}

static const char *volume_directory(const json_t *volume)
{
	return field_text(volume, "target");
}

static const char *machines_of(const json_t *node)
{
	return field_text(json_object_get(node, "facts"), "machines");
}

static bool have_huge_pages(const json_t *nodes)
{
	const json_t *node;
	size_t i;

	json_array_foreach(nodes, i, node) {
		const json_t *facts = json_object_get(node, "facts");

		if (field_number(facts, "pages_2m_mib") || field_number(facts, "pages_1g_mib"))
			return true;
	}
	return false;
}

const json_t *import_net(const struct import *import, const char *name)
{
	return field_find(import->networks, "name", name);
}

const char *import_asked_bridge(const struct import *import)
{
	const char *net = cli_value(import->call, "net");

	return net ? field_text(import_net(import, net), "bridge")
		   : cli_value(import->call, "network");
}

bool import_join_net(const struct import *import, struct nic_settings *settings,
		     struct ctl_error *ret_error)
{
	const json_t *net = settings->net ? import_net(import, settings->net) : NULL;

	if (settings->net && !net) {
		*ret_error = networks_no_such(settings->net);
		return false;
	}
	return !net ||
	       nic_settings_join(settings, field_text(net, "bridge"),
				 (uint32_t)field_number(net, "vlan")) ||
	       CTL_BLAME(ret_error, settings->net, "net= stands for a bridge and a VLAN: do not "
			 "combine it with bridge=, network= or vlan=");
}

/* A wrong --net is refused before any disk is copied. */
static bool ask_networks(struct import *import, struct ctl_error *ret_error)
{
	enum { NETWORKS_LEVEL = 4 };
	struct nic_settings asked = { .net = cli_value(import->call, "net") };
	bool may_have_any = false;
	const json_t *node;
	size_t i;

	if (asked.net && cli_has(import->call, "network")) {
		*ret_error = ctl_error_input(EXIT_USAGE, "--net", "--net names a network and "
					     "--network a bridge: specify only one of them");
		return false;
	}
	json_array_foreach(import->nodes, i, node)
		may_have_any |= field_number(node, "feature_max") >= NETWORKS_LEVEL;
	return (!may_have_any ||
		ctl_ask_list(import->ctl, ctl_request("networks"), &import->networks, ret_error)) &&
	       import_join_net(import, &asked, ret_error);
}

bool import_begin(struct import *import, struct ctl *ctl, const struct cli_call *call,
		  struct ctl_error *ret_error)
{
	*import = (struct import){ .ctl = ctl, .call = call, .done = "imported" };
	if (!seed_read(&import->seed, call, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("volumes"), &import->volumes, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("nodes"), &import->nodes, ret_error) ||
	    !ask_networks(import, ret_error))
		return false;
	import->home.volumes = texts_of(import->volumes, volume_directory, &import->home.volumes_n);
	import->home.machines = texts_of(import->nodes, machines_of, &import->home.machines_n);
	import->home.huge_pages = have_huge_pages(import->nodes);
	return true;
}

bool import_ask_vms(struct import *import, struct ctl_error *ret_error)
{
	return import->vms ||
	       ctl_ask_list(import->ctl, ctl_request("vms"), &import->vms, ret_error);
}

void import_drop_copy(struct import *import)
{
	struct import_copy *copy = &import->copies[--import->copies_n];

	image_free(&copy->image);
	free(copy->what);
	free(copy->file);
	free(copy->overlay);
	*copy = (struct import_copy){ 0 };
}

void import_end(struct import *import)
{
	while (import->copies_n > 0)
		import_drop_copy(import);
	staging_close(import->unpacked);
	seed_free(&import->seed);
	free(import->directory);
	free(import->kept);
	free(import->xml);
	free((void *)import->home.volumes);
	free((void *)import->home.machines);
	json_decref(import->volumes);
	json_decref(import->nodes);
	json_decref(import->vms);
	json_decref(import->networks);
	json_decref(import->brought);
}

static char *record_names(const json_t *records)
{
	struct buf names = { 0 };
	const json_t *record;
	size_t i;

	json_array_foreach(records, i, record)
		buf_printf(&names, "%s%s", i ? ", " : "", field_text(record, "name"));
	return buf_steal_str(&names);
}

bool import_choose_volume(struct import *import, const char *name, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *usable = volumes_for_vms(import->volumes);
	_cleanup_(freep) char *names = record_names(usable);
	size_t n = json_array_size(usable), i;
	const json_t *volume;
	bool has_files = false;

	if (!name && n == 1)
		name = field_text(json_array_get(usable, 0), "name");
	json_array_foreach(import->volumes, i, volume)
		if (name && field_is(volume, "name", name)) {
			has_files = !volume_disk_is_for(volume);
			if (!volume_takes_disks(volume, ret_error) ||
			    (has_files &&
			     !new_disk_check_mounted(volume, "clusterctl volume list shows where "
						     "it is mounted", ret_error)))
				return false;
			import->volume = field_text(volume, "target");
			import->disk_format = new_disk_format(volume);
		}
	if (import->volume && !has_files)
		*ret_error = ctl_error_input(EXIT_FAILED, "--volume",
					     "volume %s cannot hold files, but imported disks must "
					     "be files: choose another type of volume", name);
	if (import->volume)
		return has_files;
	if (n == 0)
		*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
					    "the cluster has no volume that can hold the disks: "
					    "add one with clusterctl volume add");
	else if (name)
		*ret_error = ctl_error_no_such(name,
					       "there is no volume '%s'; available volumes: %s",
					       name,
					       names);
	else
		*ret_error = ctl_error_input(EXIT_USAGE, "--volume",
					     "choose a volume for the disks with --volume: %s",
					     names);
	return false;
}

/* list: bridges, networks. A full list may be incomplete. */
static bool node_has(const json_t *node, const char *list, const char *wanted)
{
	const json_t *names = json_object_get(json_object_get(node, "facts"), list), *name;
	size_t i;

	if (json_array_size(names) >= WIRE_LIST_MAX)
		return true;
	json_array_foreach(names, i, name)
		if (json_is_string(name) && strcmp(json_string_value(name), wanted) == 0)
			return true;
	return false;
}

bool import_knows_nodes(const struct import *import)
{
	const json_t *node;
	size_t i;

	json_array_foreach(import->nodes, i, node)
		if (json_object_size(json_object_get(node, "facts")) > 0)
			return true;
	return false;
}

bool import_has_network(const struct import *import, const char *kind, const char *name)
{
	const char *list = strcmp(kind, "bridge") == 0 ? "bridges" : "networks";
	const json_t *node;
	size_t i;

	json_array_foreach(import->nodes, i, node)
		if (node_has(node, list, name))
			return true;
	return false;
}

/* Programs make these for themselves, and none leads to the network of the nodes. */
static bool is_for_guests(const char *bridge)
{
	static const char *const others[] = { "virbr", "docker", "br-", "lxcbr", "lxdbr", "podman",
					      "cni", "vnet" };

	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		if (strncmp(bridge, others[i], strlen(others[i])) == 0)
			return false;
	return true;
}

/* All that a node has, each once, for the caller to free; the names are borrowed. */
static json_t *bridges_of(const struct import *import)
{
	json_t *bridges = json_object();
	const json_t *node, *name;
	size_t i, j;

	json_array_foreach(import->nodes, i, node)
		json_array_foreach(json_object_get(json_object_get(node, "facts"), "bridges"), j,
				   name)
			if (is_for_guests(json_string_value(name)))
				json_object_set(bridges, json_string_value(name), (json_t *)name);
	return bridges;
}

char *import_bridges(const struct import *import)
{
	json_t *bridges = bridges_of(import), *name;
	struct buf names = { 0 };
	const char *key;

	json_object_foreach(bridges, key, name)
		buf_printf(&names, "%s%s", names.len ? ", " : "", key);
	json_decref(bridges);
	return buf_steal_str(&names);
}

bool import_check_bridge(const struct import *import, const char *bridge,
			 struct ctl_error *ret_error)
{
	_cleanup_(freep) char *bridges = import_bridges(import);
	_cleanup_(buf_free) struct buf without = { 0 };
	bool somewhere = false;
	const json_t *node;
	size_t i;

	if (!bridge)
		return true;
	json_array_foreach(import->nodes, i, node) {
		if (node_has(node, "bridges", bridge))
			somewhere = true;
		else if (!field_true(node, "witness"))
			buf_printf(&without, "%s%s", without.len ? ", " : "",
				   field_text(node, "name"));
	}
	if (!somewhere) {
		*ret_error = ctl_error_input(EXIT_FAILED, bridge,
					     "no node has a bridge '%s'%s%s", bridge,
					     *bridges ? "; available bridges: "
						      : ", or any other bridge for "
					     "guests. ",
					     *bridges ? bridges : import_bridge_page);
		return false;
	}
	if (without.len)
		ctl_warn("there is no bridge %s on %s: the VM cannot run there until the "
			 "bridge exists.",
			 bridge, buf_str(&without));
	return true;
}

bool import_find_bridge(const struct import *import, const char *network, const char *trunk,
			const char **ret, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *names = import_bridges(import);
	json_t *bridges = bridges_of(import), *name;
	size_t n = json_object_size(bridges);
	const char *key, *found = NULL;

	json_object_foreach(bridges, key, name)
		if (!found && (n == 1 || strcmp(key, network) == 0))
			found = json_string_value(name);
	json_decref(bridges);
	*ret = found;
	if (n == 0 || (found && !*trunk))
		return true;
	if (found)
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "the network card on '%s' has the tag %s, but only a "
					    "single VLAN from 1 to 4094 is supported: use "
					    "--network BRIDGE to attach the card without its tags",
					    network, trunk);
	else
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "the VM has a network card on '%s', a network that no "
					    "node has: choose a bridge for the card with --network "
					    "BRIDGE; available bridges: %s",
					    network, names);
	return false;
}

void import_say_vlan(const struct import *import, const char *bridge, uint32_t vlan)
{
	bool filters = !import_knows_nodes(import);
	const json_t *node;
	size_t i;

	json_array_foreach(import->nodes, i, node)
		filters |= node_has(node, "vlan_bridges", bridge);
	ctl_say("- its network card on %s stays in VLAN %u", bridge, (unsigned)vlan);
	if (!filters)
		ctl_warn("VLAN filtering is not enabled for %s on any node, so the VM "
			 "cannot start: enable it on that bridge. If %s itself is already in VLAN "
			 "%u, remove the card's tag instead with clusterctl vm nic set NAME "
			 "vlan=none.",
			 bridge, bridge, (unsigned)vlan);
}

void import_warn_of_joined(const char *one, const char *other, const char *bridge)
{
	ctl_warn("network cards that were on different networks, such as '%s' and '%s', "
		 "are now both on %s: separate them with clusterctl vm nic set NAME MAC "
		 "bridge=BRIDGE.", one, other, bridge);
}

/* A VM has to start on any node, so all must have the firmware. */
bool import_has_uefi(const struct import *import)
{
	bool any = false;
	const json_t *node;
	size_t i;

	json_array_foreach (import->nodes, i, node) {
		const json_t *facts = json_object_get(node, "facts");

		if (field_true(node, "witness") || !*field_text(facts, "machines"))
			continue;
		if (!field_true(facts, "uefi"))
			return false;
		any = true;
	}
	return any;
}

/* Nodes that have not reported yet are assumed to have KVM, as all but test clusters do. */
bool import_has_kvm(const struct import *import)
{
	const json_t *node;
	bool told = false;
	size_t i;

	json_array_foreach(import->nodes, i, node) {
		const json_t *facts = json_object_get(node, "facts");

		if (field_true(facts, "kvm"))
			return true;
		told |= *field_text(facts, "machines") != '\0';
	}
	return !told;
}

bool import_word(const struct import *import, const char *option, const char *one,
		 const char *other, const char **ret, struct ctl_error *ret_error)
{
	const char *value = cli_value(import->call, option);

	if (value && strcmp(value, one) != 0 && strcmp(value, other) != 0) {
		*ret_error = ctl_error_input(EXIT_USAGE, value,
					     "--%s must be %s or %s, not '%s'",
					     option, one, other, value);
		return false;
	}
	*ret = value;
	return true;
}

bool import_read_size(const struct import *import, const char *vcpus_option,
		      struct vm_template *spec, struct ctl_error *ret_error)
{
	enum { VCPUS_MAX = 4096 };
	const char *memory = cli_value(import->call, "memory");
	const char *vcpus = cli_value(import->call, vcpus_option);
	uint64_t n = spec->vcpus ?: FRESH_VCPUS;

	spec->memory_mib = spec->memory_mib ?: FRESH_MEMORY_MIB;
	if (memory && (text_parse_mib(memory, &spec->memory_mib) < 0 || !spec->memory_mib)) {
		*ret_error = ctl_error_input(EXIT_USAGE, "--memory", "--memory must be a size like "
					     "4G or 512M, not '%s'", memory);
		return false;
	}
	if (vcpus && text_parse_uint(vcpus, 1, VCPUS_MAX, &n) < 0) {
		*ret_error = ctl_error_input(EXIT_USAGE, vcpus, "--%s must be a positive "
					     "number, not '%s'", vcpus_option, vcpus);
		return false;
	}
	spec->vcpus = (uint32_t)n;
	return true;
}

bool import_choose_directory(struct import *import, struct ctl_error *ret_error)
{
	if (!import->directory)
		import->directory =
			vm_directory_choose(import->ctl, import->volume, import->name, ret_error);
	return import->directory;
}

const char *import_directory(const struct import *import)
{
	return import->directory ?: import->name;
}

char *import_place(struct import *import, const char *file)
{
	import->has_place = true;
	return mem_printf("%s/%s/%s", import->volume, import_directory(import), file);
}

static bool copy_name_is_taken(const struct import *import, const char *file)
{
	_cleanup_(freep) char *path =
		mem_printf("%s/%s/%s", import->volume, import_directory(import), file);
	struct stat st;

	for (size_t i = 0; i < import->copies_n; i++)
		if (strcmp(import->copies[i].file, file) == 0)
			return true;
	return import->joins && lstat(path, &st) == 0;
}

char *import_free_file(const struct import *import, const char *stem, const char *end)
{
	char *file = mem_printf("%s.%s", stem, end);

	for (int n = 2; copy_name_is_taken(import, file); n++) {
		free(file);
		file = mem_printf("%s-%d.%s", stem, n, end);
	}
	return file;
}

/* ---- what is copied ---- */

/* What was said of an image, or read. */
static bool note_copy(struct import *import, const char *what, const char *path, int r,
		      const struct buf *why, const char *to, struct ctl_error *ret_error)
{
	struct import_copy *copy = &import->copies[import->copies_n];
	char size[TEXT_QUANTITY_SIZE];

	if (r < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s: %s", path, buf_str(why));
		return false;
	}
	copy->format = to ? to : strcmp(copy->image.format, "qcow2") == 0 ? "qcow2" : "raw";
	copy->what = mem_strdup(what);
	copy->file = import_free_file(import, what, copy->format);
	import->copies_n++;
	ctl_say("%s: %s (%s, %s)%s%s", what, path,
		strcmp(copy->image.format, "vpc") == 0 ? "vhd" : copy->image.format,
		text_format_bytes(size, copy->image.size),
		copy->image.backing ? ", with its backing file " : "",
		copy->image.backing ? copy->image.backing : "");
	/* An image can name any file beside it, and the guest gets the content. */
	for (size_t i = 0; i < copy->image.parts_n; i++)
		ctl_say("%s: also reads %s", what, copy->image.parts[i]);
	for (size_t i = 0; i < copy->image.below.count; i++)
		ctl_say("%s: also reads %s", what, copy->image.below.items[i]);
	return true;
}

static bool can_copy(const struct import *import, const char *what, struct ctl_error *ret_error)
{
	if (import->copies_n < IMPORT_COPIES_MAX && text_valid_name(what, NAME_MAX_HERE))
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "cannot use disk '%s': %s", what,
				    import->copies_n == IMPORT_COPIES_MAX
					    ? "there are too many disks"
					    : "its target must be a name like vda");
	return false;
}

/* *ret is a file on the import's volume with the content of a compressed image, or stays NULL. */
static bool import_unpack(struct import *import, const char *what, const char *path, char **ret,
			  struct ctl_error *ret_error)
{
	_cleanup_(freep) char *from = realpath(path, NULL);
	_cleanup_(buf_free) struct buf why = { 0 };
	struct unpacking unpacking = { .name = path, from, .wrapping = file_type_wrapping(path) };
	bool ok;

	if (!from || !import->volume || !unpacking.wrapping || !unpacking.wrapping->package)
		return true;
	if (cli_has(import->call, "overlay"))
		return CTL_REFUSE(ret_error, "invalid",
				  "no overlay can be built on %s, because it is compressed: omit "
				  "--overlay to copy the disk", path);
	/* The most common refusal need not wait for minutes of unpacking. */
	if (!cli_has(import->call, "print") && !import_check_name(import, ret_error))
		return false;
	if (!import->unpacked && staging_join(import->volume, "", &import->unpacked, &why) < 0)
		return CTL_REFUSE(ret_error, "failed", "%s", buf_str(&why));
	unpacking.to = *ret = staging_path(import->unpacked, what);
	unpacking.volume = volume_of_file(import->volumes, *ret);
	ctl_say("%s: unpacking %s", what, path);
	ctl_disconnect(import->ctl);
	if (!cli_has(import->call, "print"))
		job_begin(import->ctl, import->name);
	subprocess_hold_signals();
	ok = unpack_run(&unpacking, ret_error);
	subprocess_let_signals();
	return ok;
}

bool import_add_copy(struct import *import, const char *what, const char *path, const char *from,
		     const char *to, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	int r;

	if (!can_copy(import, what, ret_error))
		return false;
	r = image_read(path, from, &import->copies[import->copies_n].image, &why);
	return note_copy(import, what, path, r, &why, to, ret_error);
}

bool import_add_unpacked(struct import *import, const char *what, const char *path, const char *to,
			 struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) char *unpacked = NULL;
	int r;

	if (!can_copy(import, what, ret_error) ||
	    !import_unpack(import, what, path, &unpacked, ret_error))
		return false;
	r = image_read(unpacked ?: path, NULL, &import->copies[import->copies_n].image, &why);
	return note_copy(import, what, path, r, &why, to, ret_error);
}

bool import_add_part(struct import *import, const char *what, const struct import_files *source,
		     const char *to, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	int r;

	if (!source->size)
		return import_add_copy(import, what, source->path, NULL, to, ret_error);
	if (!can_copy(import, what, ret_error))
		return false;
	r = image_read_within(source->path, source->offset, source->size,
			      &import->copies[import->copies_n].image, &why);
	return note_copy(import, what, source->path, r, &why, to, ret_error);
}

void import_add_brought(struct import *import, const char *what, const char *file)
{
	const char *format = strcmp(strrchr(file, '.'), ".qcow2") == 0 ? "qcow2" : "raw";

	import->copies[import->copies_n++] = (struct import_copy){ .format = format,
								   .what = mem_strdup(what),
								   .file = mem_strdup(file) };
}

void import_say_lines(const struct buf *said)
{
	const char *at = buf_str(said);

	while (*at) {
		int len = (int)strcspn(at, "\n");

		ctl_say("- %.*s", len, at);
		at += len + 1;
	}
}

/* ---- copying ---- */

/* What is shown of a copy that goes on. */
struct progress {
	const struct import_copy *copy;
	uint64_t begun_ms;
	int shown; /* percent */
	bool live;
};

/* qemu-img writes "    (12.34/100%)" and a carriage return, again and again. */
static void on_progress(void *context, const char *text)
{
	struct progress *progress = context;
	const char *at = strrchr(text, '(');
	char size[TEXT_QUANTITY_SIZE], left[TEXT_QUANTITY_SIZE];
	int percent = at ? (int)strtol(at + 1, NULL, 10) : 0;
	uint64_t took_ms = clock_ms() - progress->begun_ms;

	if (percent > 0 && percent <= 100)
		job_progress(progress->copy->image.size -
			     progress->copy->image.size / 100 * (uint64_t)(100 - percent));
	if (!progress->live || percent <= progress->shown || percent > 100)
		return;
	progress->shown = percent;
	text_format_ms(left, took_ms * (uint64_t)(100 - percent) / (uint64_t)percent);
	fprintf(stderr, "\r\033[K%s: %d %% of %s, %s left", progress->copy->file, percent,
		text_format_bytes(size, progress->copy->image.size), left);
	fflush(stderr);
}

bool import_convert_image(const struct import *import, const struct import_copy *copy,
			  const char *directory, struct ctl_error *ret_error)
{
	struct progress progress = { .copy = copy,
				     .begun_ms = clock_ms(),
				     .live = import->ctl->live };
	_cleanup_(subprocess_free) struct subprocess tool = { .directory = copy->image.directory,
							      .heard = on_progress,
							      .context = &progress };
	_cleanup_(freep) char *why = NULL;
	int r;

	argv_add_all(&tool.words, "qemu-img", "convert", "-p", "-O", copy->format, NULL);
	if (copy->image.is_salvaged)
		argv_add(&tool.words, "--salvage");
	if (copy->is_device)
		argv_add_all(&tool.words, "-n", "-t", "none", NULL);
	image_add_words(&copy->image, &tool.words);
	argv_addf(&tool.words, "%s/%s", directory, copy->file);
	job_step(copy->image.size, "copying %s", copy->what ?: copy->file);
	r = subprocess_run(&tool);
	if (progress.shown)
		fprintf(stderr, "\r\033[K");
	if (r == 0)
		return true;
	why = subprocess_why(&tool, r);
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s was not %s: %s", copy->image.path,
				    import->done, why);
	return false;
}

bool import_suits_owner(const struct import *import, const char *volume, uint64_t data,
			uint64_t free_bytes, struct ctl_error *ret_error)
{
	const json_t *record = field_find(import->volumes, "target", volume);
	uint64_t size = (uint64_t)field_number(record, "size_mib") << 20;
	char wanted[TEXT_QUANTITY_SIZE];

	if (!*import->ctl->owner_of ||
	    (size && data + size / 100 * (100 - OWNERS_FULL_PERCENT) <= free_bytes))
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "no-capacity", "the disks need %s, and an owner "
				    "may fill %s only to %d %%: ask an administrator",
				    text_format_bytes(wanted, data), field_text(record, "name"),
				    OWNERS_FULL_PERCENT);
	return false;
}

bool import_check_room(const struct import *import, uint64_t data, uint64_t full,
		       uint64_t free_bytes, struct ctl_error *ret_error)
{
	char wanted[TEXT_QUANTITY_SIZE], there[TEXT_QUANTITY_SIZE];

	text_format_bytes(there, free_bytes);
	if (data > free_bytes) {
		*ret_error = ctl_error_make(EXIT_FAILED, "no-capacity",
					    "the disks need %s, but %s has only %s free: free up "
					    "space, or choose another volume",
					    text_format_bytes(wanted, data), import->volume, there);
		return false;
	}
	if (!import_suits_owner(import, import->volume, data, free_bytes, ret_error))
		return false;
	if (full > free_bytes)
		ctl_warn("%s has %s free, but the disks can grow to %s: the guest will be "
			 "paused if the volume fills up.",
			 import->volume, there, text_format_bytes(wanted, full));
	return true;
}

bool import_check_space(const struct import *import, struct ctl_error *ret_error)
{
	uint64_t data = 0, full = 0;
	struct statvfs st;

	for (size_t i = 0; i < import->copies_n; i++) {
		_cleanup_(buf_free) struct buf why = { 0 };
		uint64_t one_data, one_full;

		if (image_measure(&import->copies[i].image, &one_data, &one_full, &why) < 0) {
			*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s: %s",
						    import->copies[i].image.path, buf_str(&why));
			return false;
		}
		data += one_data;
		full += one_full;
	}
	return statvfs(import->volume, &st) < 0 ||
	       import_check_room(import, data, full, (uint64_t)st.f_bavail * st.f_frsize,
				 ret_error);
}

/* Saves the definition, so that an unreachable cluster does not force another copy. */
static bool keep_definition(const struct import *import, const char *directory,
			    struct ctl_error *ret_error)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, import->kept);
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	size_t len = strlen(import->xml);
	bool ok = fd >= 0 && write(fd, import->xml, len) == (ssize_t)len;

	if (fd >= 0)
		close(fd);
	if (!ok)
		*ret_error =
			ctl_error_make(EXIT_FAILED, "invalid", "%s: %s", path, strerror(errno));
	return ok;
}

static bool import_make_disks(struct import *import, const char *directory,
			      struct ctl_error *ret_error)
{
	if (import->has_overlays)
		return import_overlays_make(import, directory, ret_error);
	if (!import_check_space(import, ret_error))
		return false;
	if (import->copies_n)
		ctl_say("Copying to %s/%s", import->volume, import_directory(import));
	if (import->convert && !import->convert(import, directory, ret_error))
		return false;
	for (size_t i = 0; !import->convert && i < import->copies_n; i++)
		if (!import_convert_image(import, &import->copies[i], directory, ret_error))
			return false;
	return true;
}

static bool import_fill_staging(struct import *import, struct incoming *incoming,
				struct ctl_error *ret_error)
{
	_cleanup_(freep) char *directory = staging_path(incoming, "");
	_cleanup_(buf_free) struct buf why = { 0 };

	directory[strlen(directory) - 1] = '\0';
	if ((!import->bring && !import_make_disks(import, directory, ret_error)) ||
	    (import->seed.path && !seed_write(&import->seed, directory, ret_error)) ||
	    (import->kept && !keep_definition(import, directory, ret_error)) ||
	    (import->finish && !import->finish(import, directory, ret_error)))
		return false;
	job_step(0, "flushing the copies to the volume");
	if (subprocess_interrupted())
		buf_append_str(&why, "the command was interrupted");
	else if (staging_land(incoming, &why) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s was not %s: %s", import->name,
				    import->done, buf_str(&why));
	return false;
}

bool import_copy_all(struct import *import, struct ctl_error *ret_error)
{
	_cleanup_(staging_closep) struct incoming *incoming = steal_ptr(import->incoming);
	_cleanup_(buf_free) struct buf why = { 0 };
	bool ok = false;

	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(import->ctl);
	subprocess_hold_signals();
	if (incoming)
		staging_aim(incoming, import_directory(import));
	if (incoming || (import->joins ? staging_join : staging_open)(
				import->volume, import_directory(import), &incoming, &why) == 0)
		ok = import_fill_staging(import, incoming, ret_error);
	else
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", buf_str(&why));
	staging_close(steal_ptr(incoming));
	subprocess_let_signals();
	return ok;
}

/* ---- its seed ---- */

static bool choose_seed_volume(struct import *import, struct ctl_error *ret_error)
{
	_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (domain_import_read(import->xml, strlen(import->xml), &foreign, why, sizeof(why)) < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", why);
		return false;
	}
	import->volume = domain_import_volume(foreign, &import->home);
	if (!import->volume)
		import->volume = json_string_value(
			json_object_get(volume_first_for_files(import->volumes), "target"));
	import->joins = true;
	if (!import->volume)
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
					    "cloud-init stores its seed in a file: add a volume "
					    "that can hold files");
	return import->volume && import_choose_directory(import, ret_error);
}

bool import_attach_seed(struct import *import, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *file = NULL, *path = NULL;

	if (!seed_is_asked(&import->seed))
		return true;
	if (import->convert) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
					    "--cloud-init cannot be used when virt-v2v converts "
					    "the guest: omit it, or specify --bus");
		return false;
	}
	if (!import->volume && !choose_seed_volume(import, ret_error))
		return false;
	file = import_free_file(import, SEED_STEM, SEED_END);
	path = import_place(import, file);
	return seed_attach(&import->seed, import->name, path, &import->xml, ret_error);
}

/* ---- what it needs of the nodes ---- */

/* Nodes that have reported their facts and have no UEFI firmware; *ret_all: that is all of them. */
static char *without_uefi(const struct import *import, bool *ret_all)
{
	struct buf names = { 0 };
	const json_t *node;
	size_t i;

	*ret_all = import_knows_nodes(import);
	json_array_foreach(import->nodes, i, node) {
		const json_t *facts = json_object_get(node, "facts");

		if (field_true(facts, "uefi"))
			*ret_all = false;
		else if (json_object_size(facts) > 0 && !field_true(node, "witness"))
			buf_printf(&names, "%s%s", names.len ? ", " : "", field_text(node, "name"));
	}
	return buf_steal_str(&names);
}

/* A missing package is an error only if the VM is to start now; otherwise it is a warning. */
static bool report_missing_package(const struct import *import, const char *what,
				   const char *packages, struct ctl_error *ret_error)
{
	if (!cli_has(import->call, "stopped")) {
		*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
					    "%s: run apt install %s on all nodes, or import the VM "
					    "with --stopped",
					    what, packages);
		return false;
	}
	ctl_warn("%s, so the VM cannot start: run apt install %s on all nodes.",
		 what, packages);
	return true;
}

static bool check_firmware(const struct import *import, struct ctl_error *ret_error)
{
	bool all, uefi = strstr(import->xml, "<os firmware='efi'") ||
			 strstr(import->xml, "<os firmware=\"efi\"");
	_cleanup_(freep) char *without = without_uefi(import, &all);

	if (uefi && all)
		return report_missing_package(import,
					      "the VM boots with UEFI, but no node has UEFI "
					      "firmware",
					      "ovmf", ret_error);
	if (uefi && *without)
		ctl_warn("the VM boots with UEFI, but there is no UEFI firmware on %s: it "
			 "cannot run there until you install it (apt install ovmf).",
			 without);
	return true;
}

static bool check_programs(const struct import *import, struct ctl_error *ret_error)
{
	if (!check_firmware(import, ret_error))
		return false;
	return !strstr(import->xml, "<tpm") || subprocess_is_there("swtpm") ||
	       report_missing_package(import,
				      "the VM has a TPM, but the TPM emulator is not installed on "
				      "this node",
				      "swtpm swtpm-tools", ret_error);
}

/* ---- the whole ---- */

/* Refuses what the cluster would refuse, before hours are spent on copying. */
bool import_check_definition(const struct import *import, struct ctl_error *ret_error)
{
	_cleanup_(domain_freep) struct domain *domain = NULL;
	struct domain_rules rules = { .uuid = SOME_UUID,
				      .volumes = import->home.volumes,
				      .volumes_n = import->home.volumes_n };
	char why[DOMAIN_WHY_SIZE];

	if (domain_read(import->xml, strlen(import->xml), &rules, &domain, why, sizeof(why)) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", why);
	return false;
}

/* "Fië" as "Fie". The C library knows the letters of most Latin scripts, and has ? for others. */
static char *without_accents(const char *name)
{
	size_t left = strlen(name), room = left * ASCII_PER_BYTE;
	char *plain = mem_new_array(char, room + 1), *to = plain, *from = (char *)name;
	locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0), before = uselocale(utf8);
	iconv_t converter = iconv_open("ASCII//TRANSLIT", "UTF-8");
	bool is_open = converter != (iconv_t)-1;

	if (!is_open || iconv(converter, &from, &left, &to, &room) == (size_t)-1)
		memcpy(plain, name, strlen(name) + 1);
	if (is_open)
		iconv_close(converter);
	uselocale(before);
	if (utf8)
		freelocale(utf8);
	return plain;
}

char *import_name_like(const char *elsewhere)
{
	char *like = mem_new_array(char, WIRE_NAME_MAX + 1), *to = like;
	_cleanup_(freep) char *plain = without_accents(elsewhere);

	for (const char *name = plain; *name && to < like + WIRE_NAME_MAX; name++) {
		bool fits = strchr("._-", *name) || (*name >= '0' && *name <= '9') ||
			    ((*name | 0x20) >= 'a' && (*name | 0x20) <= 'z');

		if (fits && (to > like ? *name != '-' || to[-1] != '-' : !strchr("._-", *name)))
			*to++ = *name;
		else if (!fits && to > like && to[-1] != '-')
			*to++ = '-';
	}
	while (to > like && to[-1] == '-')
		to--;
	*to = '\0';
	return like;
}

bool import_name_fits(const char *name, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *like = NULL;

	if (text_valid_name(name, WIRE_NAME_MAX))
		return true;
	like = import_name_like(name);
	*ret_error = ctl_error_input(EXIT_FAILED, "--name",
				     "'%s' is not a valid VM name: use 1 to %d letters, digits, "
				     "'.', '_' and '-', starting with a letter or digit, as in "
				     "--name %s",
				     name, WIRE_NAME_MAX, *like ? like : "NAME");
	return false;
}

char *import_choose_name(const struct import *import, const char *elsewhere,
			 struct ctl_error *ret_error)
{
	const char *asked = cli_value(import->call, "name"), *name = asked ? asked : elsewhere;
	_cleanup_(freep) char *like = import_name_like(name);

	if (!*name) {
		*ret_error = ctl_error_input(EXIT_USAGE, "--name",
					     "the source does not contain a VM name: specify one "
					     "with --name NAME");
		return NULL;
	}
	if (asked || text_valid_name(name, WIRE_NAME_MAX) || !*like)
		return import_name_fits(name, ret_error) ? mem_strdup(name) : NULL;
	ctl_say("- '%s' is not a valid VM name, so the VM is named %s; use --name to choose "
		"another name", name,
		like);
	return steal_ptr(like);
}

bool import_check_name(const struct import *import, struct ctl_error *ret_error)
{
	struct ctl_error error = { 0 };
	json_t *vm = NULL;

	if (ctl_ask_object(import->ctl, json_pack("{s:s,s:s}", "do", "vm", "name", import->name),
			   &vm, &error)) {
		json_decref(vm);
		*ret_error = ctl_error_make(EXIT_FAILED, "exists",
					    "a VM named '%s' already exists: choose another name%s",
					    import->name,
					    cli_option(import->call->cli, import->call->command,
						       "name", strlen("name"))
						    ? " with --name" : "");
		return ctl_error_blame(ret_error, import->name);
	}
	if (error.exit == EXIT_NO_SUCH) {
		ctl_error_free(&error);
		return true;
	}
	*ret_error = error;
	return false;
}

static int import_print_definition(const struct import *import)
{
	if (import->ctl->json)
		return ctl_print_json(
			json_pack("{s:s,s:s}", "name", import->name, "xml", import->xml));
	fputs(import->xml, stdout);
	return EXIT_OK;
}

/* With the definition beside the disks until the cluster has it. */
static int add_copied(struct import *import)
{
	_cleanup_(freep) char *path = import_place(import, import->kept);
	bool added;
	int exit;

	/* --timeout is for the cluster, not for the copying. */
	if (import->ctl->timeout_ms)
		import->ctl->end_ms = clock_ms() + import->ctl->timeout_ms;
	exit = definition_add(import->ctl, import->call, import->xml, &added);
	if (added)
		unlink(path);
	else
		ctl_say("The VM's disks are complete and do not need to be copied again: run "
			"clusterctl vm add %s",
			path);
	return exit;
}

int import_land_and_add(struct import *import)
{
	struct ctl_error error = { 0 };

	import->kept = import_free_file(import, import->name, "xml");
	job_begin(import->ctl, import->name);
	if (!import_copy_all(import, &error))
		return ctl_fail(import->ctl, &error);
	job_no_return();
	job_advise("");
	return add_copied(import);
}

/* A disk that is in its place already may be another VM's: find that before hours of copying. */
static bool has_disk(const struct import *import)
{
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (domain_essence_read(import->xml, strlen(import->xml), NULL, &essence, why,
				sizeof(why)) < 0)
		return false;
	for (size_t i = 0; i < essence->n_disks; i++)
		if (domain_disk_has_path(essence->disks[i]) && !essence->disks[i]->cdrom &&
		    (essence->disks[i]->source[0] != '/' ||
		     access(essence->disks[i]->source, F_OK) == 0))
			return true;
	return false;
}

int import_carry_out(struct import *import)
{
	struct ctl_error error = { 0 };
	bool added;

	discard_offer_to_copies(import->volume, import_directory(import), &import->xml);
	if (!import_attach_seed(import, &error) || !import_check_definition(import, &error))
		return ctl_fail(import->ctl, &error);
	if (cli_has(import->call, "print"))
		return import_print_definition(import);
	if (!check_programs(import, &error))
		return ctl_fail(import->ctl, &error);
	if (import->bring)
		return import->bring(import);
	if (!import->has_place)
		return definition_add(import->ctl, import->call, import->xml, &added);
	if (has_disk(import) &&
	    !definition_try(import->ctl, import->call, import->xml, &error))
		return ctl_fail(import->ctl, &error);
	if (!import_check_name(import, &error))
		return ctl_fail(import->ctl, &error);
	return import_land_and_add(import);
}
