/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/spec/read.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "api/json_field.h"
#include "api/vm_spec.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/spec/settings.h"
#include "clusterctl/vm/clone/seed.h"
#include "clusterctl/vm/image_size.h"
#include "clusterctl/vm/lvm_disk.h"
#include "domain/boot_medium.h"
#include "domain/device/boot_order.h"
#include "domain/device/disk_limits.h"
#include "domain/device/nic.h"
#include "domain/device/passthrough.h"
#include "domain/device/platform.h"
#include "domain/hardware.h"
#include "domain/hardware_read.h"
#include "wire/json.h"
#include "wire/message.h"

static json_t *number_or_null(uint64_t number)
{
	return number ? json_integer((json_int_t)number) : json_null();
}

static const char *text_or_null(const char *text)
{
	return *text ? text : NULL;
}

/* ---------------------------------------------------------------- hardware as records have it */

json_t *spec_essence(const struct hardware *hardware, struct ctl_error *ret_error)
{
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 };
	char why[DOMAIN_WHY_SIZE];

	domain_edit_write(hardware, &xml);
	if (domain_essence_read(buf_str(&xml), xml.len, NULL, &essence, why, sizeof(why)) == 0)
		return wire_to_json(&essence->base, true);
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", why);
	return NULL;
}

enum disk_use { USE_DISK, USE_DRIVE, USE_SEED, USE_FLOPPY };

static enum disk_use disk_use(const json_t *disk)
{
	if ((field_true(disk, "readonly") || field_true(disk, "cdrom")) &&
	    boot_medium_is_seed(field_text(disk, "source")))
		return USE_SEED;
	if (strncmp(field_text(disk, "target"), "fd", 2) == 0)
		return USE_FLOPPY;
	return field_true(disk, "cdrom") ? USE_DRIVE : USE_DISK;
}

static const json_t *first_with_use(const json_t *essence, enum disk_use use)
{
	const json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(essence, "disks"), i, disk)
		if (disk_use(disk) == use)
			return disk;
	return NULL;
}

const json_t *spec_essence_disk(const json_t *essence, const char *target)
{
	return vm_spec_device(json_object_get(essence, "disks"), "target", target);
}

const json_t *spec_essence_drive(const json_t *essence)
{
	return first_with_use(essence, USE_DRIVE);
}

const json_t *spec_essence_seed(const json_t *essence)
{
	return first_with_use(essence, USE_SEED);
}

/* ---------------------------------------------------------------- the outline */

static void outline_amount(json_t *spec, const json_t *essence, const char *key,
			   const char *now_key, const char *max_key)
{
	json_int_t max = field_number(essence, key), now = field_number(essence, now_key) ?: max;

	json_object_set_new(spec, key, json_integer(now));
	json_object_set_new(spec, max_key, now < max ? json_integer(max) : json_null());
}

static const json_t *snapshot_layer(const json_t *record, const char *key, const char *value)
{
	const json_t *snapshot, *layer;
	size_t i;

	json_array_foreach(json_object_get(record, "snapshots"), i, snapshot)
		if ((layer = vm_spec_device(json_object_get(snapshot, "layers"), key, value)))
			return layer;
	return NULL;
}

/* Volume and format are those below all snapshots, or each backup would change the spec. */
static json_t *outline_disk(const struct spec_source *source, const json_t *disk)
{
	const char *target = field_text(disk, "target");
	const json_t *base = snapshot_layer(source->record, "target", target);
	const json_t *volume = volume_of_file(source->volumes, base ? field_text(base, "below")
								    : field_text(disk, "source"));

	return json_pack("{s:s,s:s?,s:s,s:b}", "target", target, "volume",
			 text_or_null(field_text(volume, "name")), "format",
			 field_text(base ?: disk, "format"), "readonly",
			 field_true(disk, "readonly"));
}

/* The record also knows the network of a card that is older than that network. */
static const char *net_of_card(const struct spec_source *source, const json_t *card)
{
	const json_t *known =
		field_find(json_object_get(json_object_get(source->record, "essence"), "nics"),
			   "mac", field_text(card, "mac"));
	bool is_unmoved = field_is(known, "kind", field_text(card, "kind")) &&
			  field_is(known, "source", field_text(card, "source")) &&
			  field_number(known, "vlan") == field_number(card, "vlan");

	return field_text(is_unmoved && !*field_text(card, "net") ? known : card, "net");
}

static json_t *outline_card(const struct spec_source *vm, const json_t *card)
{
	const char *source = field_text(card, "source");

	return json_pack("{s:s,s:s,s:s?,s:s?,s:s?,s:o,s:I,s:o}", "mac", field_text(card, "mac"),
			 "model", field_text(card, "model"),
			 "net", text_or_null(net_of_card(vm, card)),
			 "bridge", field_is(card, "kind", "bridge") ? source : NULL,
			 "network", field_is(card, "kind", "network") ? source : NULL,
			 "vlan", number_or_null((uint64_t)field_number(card, "vlan")),
			 "queues", field_number(card, "queues") ?: 1,
			 "mtu", number_or_null((uint64_t)field_number(card, "mtu")));
}

/* The outline is the part of a spec that is also known of a running guest. */
static json_t *outline(const struct spec_source *source, const json_t *essence)
{
	_cleanup_(freep) char *cd =
		volume_file_word(source->volumes,
				 field_text(spec_essence_drive(essence), "source"));
	char family[COLLECT_FAMILY_SIZE];
	json_t *spec = json_object(), *disks = json_array(), *cards = json_array();
	const json_t *device;
	size_t i;

	outline_amount(spec, essence, "memory_mib", "memory_now_mib", "memory_max_mib");
	outline_amount(spec, essence, "vcpus", "vcpus_now", "vcpus_max");
	json_object_set_new(spec, "machine", json_string(hardware_read_machine_family(
						     field_text(essence, "machine"), family)));
	json_array_foreach(json_object_get(essence, "disks"), i, device)
		if (disk_use(device) == USE_DISK)
			json_array_append_new(disks, outline_disk(source, device));
	json_array_foreach(json_object_get(essence, "nics"), i, device)
		json_array_append_new(cards, outline_card(source, device));
	json_object_update_new(spec, json_pack("{s:o,s:o,s:s?}", "disks", disks, "nics", cards,
					       "cd", text_or_null(cd)));
	return spec;
}

/* ---------------------------------------------------------------- the details */

static int measure_image(const struct spec_source *source, const char *path, const char *format,
			 struct image_size *ret)
{
	const json_t *volume;
	const char *device = volume_disk_name(source->volumes, path, &volume);

	if (!device)
		return image_size_read(path, format, ret);
	ret->bytes = volume_disk_bytes(volume, device);
	return ret->bytes ? 0 : -ENOENT;
}

static json_t *measure_disk(const struct spec_source *source, const json_t *disk)
{
	const char *path = field_text(disk, "source");
	const json_t *layer = snapshot_layer(source->record, "top", path);
	struct image_size size = { 0 };
	int r = measure_image(source, path, field_text(disk, "format"), &size);

	/* After a revert, the newest image is made only at the next start. */
	if (r == -ENOENT && layer && field_is(source->record, "phase", "off"))
		r = measure_image(source, field_text(layer, "below"), field_text(layer, "format"),
				  &size);
	if (r == -ENOTSUP)
		return json_string("it is not a raw or qcow2 file");
	return r < 0 ? json_string(strerror(-r)) : json_integer((json_int_t)size.bytes);
}

static void detail_disk(const struct spec_source *source, const struct hardware *hardware,
			const json_t *disk, json_t *spec)
{
	const char *path = field_text(disk, "source");
	struct disk_limits limits = { 0 };
	uint64_t bytes;

	if (!json_object_get(source->files, path))
		json_object_set_new(source->files, path, measure_disk(source, disk));
	bytes = (uint64_t)field_number(source->files, path);
	domain_disk_limits_read(hardware, field_text(disk, "target"), &limits);
	json_object_set_new(spec, "bus", json_string(domain_platform_bus(
						 hardware, field_text(disk, "target"))));
	json_object_set_new(spec, "size_mib", number_or_null((bytes + (1 << 20) - 1) >> 20));
	json_object_set_new(spec, "rate_kib_s", number_or_null(limits.bytes_s / 1024));
	json_object_set_new(spec, "iops", number_or_null(limits.iops));
}

/* Records sort cards by address. A spec has them in the order in which they were added. */
static json_t *detail_cards(const struct hardware *hardware, const json_t *outlined)
{
	json_t *cards = json_array();
	const char *mac;

	for (size_t i = 0; (mac = domain_platform_card(hardware, i)); i++) {
		json_t *card = vm_spec_device(outlined, "mac", mac);
		struct nic_settings settings = { 0 };

		domain_nic_read(hardware, mac, &settings);
		json_object_set_new(card, "link", json_boolean(settings.link != NIC_LINK_DOWN));
		json_object_set_new(card, "rate_kbit", number_or_null(settings.rate_kbit));
		json_array_append(cards, card);
	}
	return cards;
}

/* Even the digest of a file would help a reader to guess a password in it. */
static json_t *detail_seed(const struct spec_source *source, const char *path)
{
	static const char *const secrets[] = { "user_data", "network_config" };
	json_t *note = json_object_get(source->files, path), *spec;

	if (!*path)
		return json_null();
	if (!note) {
		int r = seed_read_spec(path, &note);

		note = r < 0 ? json_string(strerror(-r)) : note;
		json_object_set_new(source->files, path, note);
	}
	spec = json_is_object(note) ? json_copy(note) : json_object();
	for (size_t i = 0; i < ARRAY_SIZE(secrets); i++)
		if (*field_text(spec, secrets[i]))
			json_object_set_new(spec, secrets[i], json_string(VM_SPEC_HIDDEN));
	return spec;
}

json_t *spec_read(const struct spec_source *source, const struct hardware *hardware,
		  const json_t *essence)
{
	_cleanup_(buf_free) struct buf boot = { 0 }, devices = { 0 };
	const char *seed = field_text(spec_essence_seed(essence), "source");
	json_t *spec = outline(source, essence), *disk;
	size_t i;

	json_array_foreach(json_object_get(spec, "disks"), i, disk)
		detail_disk(source, hardware,
			    spec_essence_disk(essence, field_text(disk, "target")), disk);
	domain_boot_order_read(hardware, &boot);
	json_object_update_new(
		spec, json_pack("{s:o,s:o,s:s,s:b,s:o}", "nics",
				detail_cards(hardware, json_object_get(spec, "nics")), "boot",
				arguments_split(buf_str(&boot)), "firmware",
				domain_platform_is_uefi(hardware) ? "uefi" : "bios", "tpm",
				domain_platform_has_tpm(hardware), "cloud_init",
				detail_seed(source, seed)));
	domain_passthrough_read(hardware, &devices);
	json_object_set_new(spec, "host_devices", arguments_split(buf_str(&devices)));
	json_object_update_new(spec,
			       spec_settings_read(source->record, source->nodes, source->volumes));
	return spec;
}

/* ---------------------------------------------------------------- the status */

static json_t *status_pending(const struct spec_source *source)
{
	const json_t *record = source->record, *live = json_object_get(record, "live");
	const json_t *essence = json_object_get(record, "essence");
	bool has_edit = field_true(record, "pending_restart") && json_is_object(live);
	json_auto_t *running = outline(source, has_edit ? live : essence);
	json_auto_t *next = outline(source, essence);
	const char *other = NULL;
	json_t *changes, *change;
	size_t i;

	if (field_is(record, "phase", "off"))
		return json_array();
	changes = vm_spec_diff(running, next);
	if (has_edit && !json_array_size(changes))
		other = field_text(record, "pending");
	else if (field_true(record, "behind"))
		other = "the boot order, the CPU model, the bus of a disk, or a value that the "
			"guest did not take";
	if (other)
		json_array_append_new(changes, json_pack("{s:s,s:n,s:s}", "field", "definition",
							 "from", "to", other));
	json_array_foreach(changes, i, change)
		json_object_set_new(change, "when", json_string("next-start"));
	return changes;
}

static json_t *status_read(const struct spec_source *source, const json_t *essence)
{
	const json_t *record = source->record, *item;
	const json_t *protection = json_object_get(record, "protected");
	json_t *addresses = json_array(), *disks = json_array();
	size_t i;

	json_array_foreach(json_object_get(json_object_get(record, "guest"), "addresses"), i, item)
		json_array_append(addresses, json_object_get(item, "address"));
	json_array_foreach(json_object_get(essence, "disks"), i, item) {
		const char *path = field_text(item, "source");

		if (disk_use(item) == USE_DISK)
			json_array_append_new(
				disks,
				json_pack("{s:s,s:s,s:s?}", "target", field_text(item, "target"),
					  "path", path, "problem",
					  text_or_null(field_text(source->files, path))));
	}
	return json_pack("{s:s,s:s,s:s?,s:b,s:s?,s:o,s:o,s:o}", "uuid", field_text(record, "uuid"),
			 "state", field_text(record, "state"),
			 "node", text_or_null(field_text(record, "owner_name")),
			 "protected", field_true(protection, "ok"),
			 "unprotected_reason", text_or_null(field_text(protection, "reason")),
			 "addresses", addresses, "disks", disks, "pending", status_pending(source));
}

/* The id tells a VM from an earlier one of its name, and the seed's path stands for its secrets. */
static json_t *make_etag(const json_t *record, const json_t *essence, json_t *spec)
{
	json_auto_t *all = json_pack("[I,s,O]", field_number(record, "id"),
				     field_text(spec_essence_seed(essence), "source"), spec);
	_cleanup_(freep) char *text = json_dumps(all, JSON_COMPACT | JSON_SORT_KEYS);

	return json_sprintf("%016" PRIx64, digest_bytes(text, strlen(text)));
}

json_t *spec_read_vm(const struct spec_source *source, struct ctl_error *ret_error)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	const char *xml = field_text(source->record, "xml");
	json_auto_t *essence = NULL;
	char why[DOMAIN_WHY_SIZE];
	json_t *spec;

	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "failed", "%s", why);
		return NULL;
	}
	essence = spec_essence(hardware, ret_error);
	if (!essence)
		return NULL;
	spec = spec_read(source, hardware, essence);
	return json_pack("{s:s,s:o,s:o,s:o}", "name", field_text(source->record, "name"), "etag",
			 make_etag(source->record, essence, spec), "spec", spec, "status",
			 status_read(source, essence));
}

json_t *spec_ask_vm(struct ctl *ctl, const char *name, struct ctl_error *ret_error)
{
	json_auto_t *record = NULL, *volumes = NULL, *nodes = NULL, *files = json_object();

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &record,
			    ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("volumes"), &volumes, ret_error) ||
	    !ctl_ask_list(ctl, json_pack("{s:s,s:b}", "do", "nodes", "brief", true), &nodes,
			  ret_error))
		return NULL;
	return spec_read_vm(&(struct spec_source){ record, volumes, nodes, files }, ret_error);
}
