/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/probe/host_devices.h"

#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "agents/common/net_links.h"
#include "agents/vm/host_resources.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "validate/probe/files.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/utf8.h"

enum { IDS_MAX = 8 << 20, NESTING_MAX = 8, HOST_DEVICES_BYTES_MAX = 32 << 10 };

struct machine {
	const char *root;
	const struct argv *addressed;
	struct buf pci_ids, usb_ids;
	const char *mounts;
	json_t *uses; /* by the real path of a disk or card: what the node does with it */
};

static void list_directory(const char *root, const char *path, struct argv *ret)
{
	DIR *dir = file_dir(root, path);

	for (const char *name; (name = file_next(dir, ""));)
		argv_add(ret, name);
	if (dir)
		closedir(dir);
	argv_sort(ret);
}

/* A file in a directory of sysfs; "" if there is none. The caller frees it. */
static char *attribute_of(const char *directory, const char *name)
{
	return file_text(directory, name) ?: mem_strdup("");
}

/* ---------------------------------------------------------------- the node's own use */

/* A file system of btrfs has a number of its own, so the name of its device counts, too. */
static char *mount_point_of(const struct machine *machine, const char *disk, const char *number)
{
	_cleanup_(freep) char *source = mem_printf(" /dev/%s ", disk);
	_cleanup_(freep) char *copy = mem_strdup(machine->mounts);
	char mounted[32], point[200];

	for (char *rest = copy, *line; (line = strsep(&rest, "\n"));)
		if (sscanf(line, "%*s %*s %31s %*s %199s", mounted, point) == 2 &&
		    (strcmp(mounted, number) == 0 || strstr(line, source)))
			return mem_strdup(point);
	return NULL;
}

/* Follows partitions, RAID and LVM up to a mount point. The root file system says the most. */
static void find_mounted(const struct machine *machine, const char *disk, int depth, char **point)
{
	_cleanup_(freep) char *directory = mem_printf("%s/sys/class/block/%s", machine->root, disk);
	_cleanup_(freep) char *number = attribute_of(directory, "dev");
	_cleanup_(freep) char *own = mount_point_of(machine, disk, number);
	_cleanup_(argv_free) struct argv above = { 0 }, files = { 0 };

	if (own && (!*point || strcmp(own, "/") == 0)) {
		free(*point);
		*point = steal_ptr(own);
	}
	list_directory(directory, "holders", &above);
	list_directory(directory, ".", &files);
	for (size_t i = 0; i < files.count; i++)
		if (strncmp(files.items[i], disk, strlen(disk)) == 0)
			argv_add(&above, files.items[i]);
	for (size_t i = 0; depth < NESTING_MAX && i < above.count; i++)
		find_mounted(machine, above.items[i], depth + 1, point);
}

static void note_use(struct machine *machine, const char *class, const char *name, int weight,
		     char *text)
{
	_cleanup_(freep) char *link = mem_printf("%s/sys/class/%s/%s", machine->root, class, name);
	_cleanup_(freep) char *real = realpath(link, NULL);

	wire_text_line(text);
	if (real)
		json_object_set_new(machine->uses, real, json_pack("[i,s]", weight, text));
	free(text);
}

/* A disk that is not mounted may be swap, part of a pool or a LUN, so each one counts as a use. */
static void note_disk(struct machine *machine, const char *name)
{
	_cleanup_(freep) char *directory = mem_printf("%s/sys/class/block/%s", machine->root, name);
	_cleanup_(freep) char *disk = mem_strdup(name), *point = NULL;
	const char *path = strncmp(name, "nvme", 4) == 0 ? strchr(name, 'c') : NULL;

	if (file_exists(directory, "partition"))
		return;
	/* With multipath, a controller has only the hidden path nvme0c1n2 to the disk nvme0n2. */
	if (path && strchr(path, 'n'))
		snprintf(disk, strlen(name) + 1, "%.*s%s", (int)(path - name), name,
			 strchr(path, 'n'));
	find_mounted(machine, disk, 0, &point);
	if (point)
		note_use(machine, "block", name, strcmp(point, "/") == 0 ? 4 : 2,
			 mem_printf("its disk %s holds the file system %s", disk, point));
	else
		note_use(machine, "block", name, 1, mem_printf("it has the disk %s", disk));
}

static void note_cards(struct machine *machine)
{
	_cleanup_(argv_free) struct argv all = { 0 };

	net_all(machine->root, &all);
	for (size_t i = 0; i < all.count; i++) {
		_cleanup_(argv_free) struct argv uppers = { 0 };

		net_uppers(machine->root, all.items[i], &uppers);
		if (uppers.count)
			note_use(machine, "net", all.items[i], 2,
				 mem_printf("its card %s is part of %s", all.items[i],
					    uppers.items[0]));
	}
	for (size_t i = 0; i < machine->addressed->count; i++) {
		_cleanup_(argv_free) struct argv cards = { 0 };

		net_cards(machine->root, machine->addressed->items[i], &cards);
		for (size_t k = 0; k < cards.count; k++)
			note_use(machine, "net", cards.items[k], 3,
				 mem_printf("its card %s carries an address of the node",
					    cards.items[k]));
	}
}

/* The weightiest use of all that sysfs has below the device; "" if there is none. */
static const char *use_of(const struct machine *machine, const char *directory)
{
	_cleanup_(freep) char *real = realpath(directory, NULL);
	_cleanup_(freep) char *boot_vga = attribute_of(directory, "boot_vga");
	/* Virtual functions lie beside their device in sysfs, and end when it is passed through. */
	_cleanup_(freep) char *functions = attribute_of(directory, "sriov_numvfs");
	const char *text = strcmp(boot_vga, "1") == 0	      ? "it shows the node's console"
			   : strtoul(functions, NULL, 10) > 0 ? "it provides virtual functions"
							      : "";
	const char *path;
	json_int_t most = 0;
	json_t *use;

	json_object_foreach(machine->uses, path, use) {
		json_int_t weight = json_integer_value(json_array_get(use, 0));

		if (!real || strncmp(path, real, strlen(real)) != 0 || path[strlen(real)] != '/' ||
		    weight <= most)
			continue;
		most = weight;
		text = json_string_value(json_array_get(use, 1));
	}
	return text;
}

/* ---------------------------------------------------------------- names */

static void read_ids(const char *root, const char *name, struct buf *ret)
{
	_cleanup_(freep) char *path = mem_printf("%s/usr/share/misc/%s", root, name);
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd >= 0)
		file_read(fd, IDS_MAX, ret);
}

/* The lists have lines "TOP  name", each followed by lines "\tSUB  name". NULL: not listed. */
static char *look_up(const struct buf *ids, const char *top, const char *sub)
{
	_cleanup_(freep) char *head = mem_printf("\n%s  ", top);
	_cleanup_(freep) char *entry = mem_printf("\n\t%s  ", sub ?: "");
	const char *at = strstr(buf_str(ids), head), *key = sub ? entry : head;

	while (at && strncmp(at, key, strlen(key)) != 0) {
		at = strchr(at + 1, '\n');
		if (at && at[1] != '\t' && at[1] != '#')
			return NULL;
	}
	return at ? mem_strndup(at + strlen(key), strcspn(at + strlen(key), "\n")) : NULL;
}

static char *listed_name(const struct buf *ids, const char *vendor, const char *model)
{
	_cleanup_(freep) char *maker = look_up(ids, vendor, NULL);
	_cleanup_(freep) char *product = look_up(ids, vendor, model);

	if (product)
		return mem_printf("%s %s", maker, product);
	return mem_printf("%s%s%s:%s", maker ?: "", maker ? " " : "", vendor, model);
}

static void set_line(char **field, const char *text)
{
	_cleanup_(freep) char *line = mem_strndup(text ?: "", WIRE_STRING_MAX);

	wire_text_line(line);
	wire_set(field, line);
}

/* ---------------------------------------------------------------- devices */

static const char *digits_of(const char *number)
{
	return strncmp(number, "0x", 2) == 0 ? number + 2 : number;
}

/* Bridges, and the counters and interrupt controllers of processors, are of no use to a guest. */
static bool describe_pci(const struct machine *machine, const char *directory,
			 Wire__SeenDevice *device)
{
	_cleanup_(freep) char *vendor = attribute_of(directory, "vendor");
	_cleanup_(freep) char *model = attribute_of(directory, "device");
	_cleanup_(freep) char *class = attribute_of(directory, "class");
	_cleanup_(freep) char *driver = file_link(directory, "driver");
	_cleanup_(freep) char *group = file_link(directory, "iommu_group");
	_cleanup_(freep) char *id = mem_printf("pci %s", strrchr(directory, '/') + 1);
	_cleanup_(freep) char *name = NULL, *kind = NULL;
	const char *code = digits_of(class);
	char top[8], sub[4];

	if (strlen(code) < 4 || (!(driver && strstr(driver, "vfio")) &&
				 text_begins_with_any(code, (const char *const[]){
					 "06", "08", "1101", "13", NULL })))
		return false;
	snprintf(top, sizeof(top), "C %.2s", code);
	snprintf(sub, sizeof(sub), "%.2s", code + 2);
	name = listed_name(&machine->pci_ids, digits_of(vendor), digits_of(model));
	kind = look_up(&machine->pci_ids, top, sub) ?: look_up(&machine->pci_ids, top, NULL);
	set_line(&device->id, id);
	set_line(&device->name, name);
	set_line(&device->kind, kind);
	set_line(&device->driver, driver);
	set_line(&device->iommu_group, group);
	return true;
}

/* The directory also has the interfaces of devices, which have no vendor, and hubs. */
static bool describe_usb(const struct machine *machine, const char *directory,
			 Wire__SeenDevice *device)
{
	_cleanup_(freep) char *vendor = attribute_of(directory, "idVendor");
	_cleanup_(freep) char *model = attribute_of(directory, "idProduct");
	_cleanup_(freep) char *class = attribute_of(directory, "bDeviceClass");
	_cleanup_(freep) char *maker = attribute_of(directory, "manufacturer");
	_cleanup_(freep) char *product = attribute_of(directory, "product");
	_cleanup_(freep) char *id = mem_printf("usb %s:%s", vendor, model), *name = NULL;

	if (!*vendor || strcmp(class, "09") == 0)
		return false;
	name = *product ? mem_printf("%s%s%s", maker, *maker ? " " : "", product)
			: listed_name(&machine->usb_ids, vendor, model);
	set_line(&device->id, id);
	set_line(&device->name, name);
	set_line(&device->kind, "USB device");
	return true;
}

static void list_bus(const struct machine *machine, const char *bus, Wire__Seen *seen)
{
	size_t most = wire_list_max(&wire__seen__descriptor, "host_devices");
	_cleanup_(freep) char *path = mem_printf("%s/sys/bus/%s/devices", machine->root, bus);
	_cleanup_(argv_free) struct argv names = { 0 };

	list_directory(path, ".", &names);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(wire_freep) Wire__SeenDevice *device =
			wire_new(&wire__seen_device__descriptor);
		_cleanup_(freep) char *directory = mem_printf("%s/%s", path, names.items[i]);

		if (!(strcmp(bus, "pci") == 0 ? describe_pci : describe_usb)(machine, directory,
									     device))
			continue;
		set_line(&device->use, use_of(machine, directory));
		device->ready = !host_resource_is_lacking(machine->root, device->id);
		if (seen->n_host_devices == most ||
		    protobuf_c_message_get_packed_size(&seen->base) > HOST_DEVICES_BYTES_MAX)
			seen->left_out++;
		else
			seen->host_devices[seen->n_host_devices++] = steal_ptr(device);
	}
}

Wire__Seen *host_devices_list(const char *root, const struct argv *addressed)
{
	_cleanup_(freep) char *mounts = attribute_of(root, "proc/self/mountinfo");
	_cleanup_(argv_free) struct argv disks = { 0 };
	json_auto_t *uses = json_object();
	struct machine machine = { root, addressed, .mounts = mounts, .uses = uses };
	Wire__Seen *seen = wire_new(&wire__seen__descriptor);

	seen->subject = WIRE__SURVEY__SUBJECT__HOST_DEVICES;
	seen->host_devices = mem_new_array(Wire__SeenDevice *,
					   wire_list_max(&wire__seen__descriptor, "host_devices"));
	read_ids(root, "pci.ids", &machine.pci_ids);
	read_ids(root, "usb.ids", &machine.usb_ids);
	list_directory(root, "sys/class/block", &disks);
	for (size_t i = 0; i < disks.count; i++)
		note_disk(&machine, disks.items[i]);
	note_cards(&machine);
	/* Hundreds of virtual functions must not displace the few USB devices. */
	list_bus(&machine, "usb", seen);
	list_bus(&machine, "pci", seen);
	buf_free(&machine.pci_ids);
	buf_free(&machine.usb_ids);
	return seen;
}
