/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The hardware of a VM: vm set memory=, vcpus= and boot=, vm disk, vm cd and vm nic. */
#include "api/json_field.h"
#include "api/vm_spec.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/user_input.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/content/adoption.h"
#include "clusterctl/content/listing.h"
#include "clusterctl/report/change.h"
#include "clusterctl/spec/command.h"
#include "clusterctl/vm/cd_image.h"
#include "clusterctl/vm/discard.h"
#include "clusterctl/vm/new_disk.h"
#include "clusterctl/vm/vm_directory.h"
#include "domain/device/choice.h"
#include "image/qcow2.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static json_t *request_of(const struct cli_call *call, const char *verb)
{
	return json_pack("{s:s,s:s,s:b}", "do", verb, "name", cli_word(call, 0), "next_start",
			 cli_has(call, "next-start"));
}

static void put_text(json_t *request, const char *key, const char *value)
{
	if (value)
		json_object_set_new(request, key, json_string(value));
}

/* The node that fails to plug a device does not know which command has asked for it. */
static struct change change_of(const struct cli_call *call)
{
	bool plugs = text_list_has("vm disk add,vm disk remove,vm nic add,vm nic remove",
				   call->command->words);

	return (struct change){
		.name = cli_word(call, 0),
		.done = "%s is changed",
		.if_failed = plugs ? "With --next-start, the change is made at the VM's next start."
				   : NULL,
	};
}

static int hardware_send_change(struct ctl *ctl, const struct cli_call *call, json_t *request)
{
	struct change change = change_of(call);

	return change_run(ctl, request, &change);
}

/* ---- memory and vCPUs ---- */

static int parse_vcpus(const char *text, uint64_t *ret)
{
	return text_parse_uint(text, 1, UINT32_MAX, ret);
}

static const struct size_key {
	const char *key, *field, *max_field;
	int (*parse)(const char *text, uint64_t *ret);
	const char *form;
} size_keys[] = {
	{ "memory", "memory_mib", "memory_max_mib", text_parse_mib,
	  "4G, or 4G/16G to allow growth while the VM runs" },
	{ "vcpus", "vcpus", "vcpus_max", parse_vcpus,
	  "2, or 2/8 to allow growth while the VM runs" },
};

static const struct size_key *find_size_key(const char *key)
{
	for (size_t i = 0; i < ARRAY_SIZE(size_keys); i++)
		if (strcmp(size_keys[i].key, key) == 0)
			return &size_keys[i];
	return NULL;
}

/* "4G", or "4G/16G": what it has, and what it may have without a start. */
static bool put_size(json_t *request, const struct size_key *key, const char *value,
		     struct ctl_error *ret_error)
{
	_cleanup_(freep) char *now = mem_strndup(value, strcspn(value, "/"));
	const char *slash = strchr(value, '/');
	uint64_t n = 0, max = 0;

	if (key->parse(now, &n) < 0 || !n || n > UINT32_MAX ||
	    (slash && (key->parse(slash + 1, &max) < 0 || max < n || max > UINT32_MAX))) {
		*ret_error = ctl_error_input(EXIT_FAILED, key->key,
					     "%s must look like %s, not '%s'",
					     key->key, key->form, value);
		return false;
	}
	json_object_set_new(request, key->field, json_integer((json_int_t)n));
	if (slash)
		json_object_set_new(request, key->max_field, json_integer((json_int_t)max));
	return true;
}

/* How many of the words are about its size. The others are settings, which no guest need follow. */
static size_t count_sizes(const struct cli_call *call)
{
	char key[PARAMS_KEY_MAX];
	const char *value;
	size_t n = 0;

	for (size_t i = 1; i < call->words_n; i++)
		n += cli_split(call->words[i], key, sizeof(key), &value) && find_size_key(key);
	return n;
}

static void warn_of_vcpus(struct ctl *ctl, const json_t *request)
{
	json_int_t vcpus = field_number(request, "vcpus");
	struct ctl_error error = { 0 };
	json_t *nodes = NULL;

	if (vcpus <= 0)
		return;
	if (!ctl_ask_list(ctl, ctl_request("nodes"), &nodes, &error))
		ctl_error_free(&error);
	arguments_warn_vcpus(nodes, (uint64_t)vcpus);
	json_decref(nodes);
}

static int set_size(struct ctl *ctl, const struct cli_call *call)
{
	json_t *request = request_of(call, "vm-size");
	struct ctl_error error = { 0 };
	char key[PARAMS_KEY_MAX];
	const char *value;

	for (size_t i = 1; i < call->words_n; i++)
		if (cli_split(call->words[i], key, sizeof(key), &value) &&
		    !put_size(request, find_size_key(key), value, &error)) {
			json_decref(request);
			return ctl_fail(ctl, &error);
		}
	warn_of_vcpus(ctl, request);
	return hardware_send_change(ctl, call, request);
}

/* "all" is what vm show says where no owners are set. */
static json_t *changes_of(struct ctl *ctl, const struct cli_call *call)
{
	json_t *changes = arguments_changes(call, 1), *change;
	size_t i;

	json_array_foreach(changes, i, change)
		if (field_is(change, "key", "owners"))
			json_object_set_new(
				change, "value",
				json_string(arguments_owners(ctl, field_text(change, "value"))));
	return changes;
}

/* NULL: the words set no boot order. */
static const char *find_boot_order(const struct cli_call *call)
{
	char key[PARAMS_KEY_MAX];
	const char *value;

	for (size_t i = 1; i < call->words_n; i++)
		if (cli_split(call->words[i], key, sizeof(key), &value) && strcmp(key, "boot") == 0)
			return value;
	return NULL;
}

static int set_boot_order(struct ctl *ctl, const struct cli_call *call)
{
	struct ctl_error error;

	if (call->words_n == 2)
		return hardware_send_change(ctl, call,
					    json_pack("{s:s,s:s,s:s}", "do", "vm-boot", "name",
						      cli_word(call, 0), "order",
						      find_boot_order(call)));
	error = ctl_error_make(EXIT_USAGE, "invalid",
			       "set boot= in a separate command, because it changes the VM's "
			       "definition");
	return ctl_fail(ctl, &error);
}

/* The forecast comes from the planner, which apply cannot ask. */
static void warn_of_back(struct ctl *ctl, const struct cli_call *call, const char *name)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_auto_t *vm = NULL;
	const char *warning;
	bool is_set = false;

	for (size_t i = 1; i < call->words_n; i++)
		is_set |= strncmp(cli_word(call, i), "back=", strlen("back=")) == 0;
	if (!is_set || cli_has(call, "plan") ||
	    !ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &vm, &error))
		return;
	warning = field_text(json_object_get(vm, "outage"), "warning");
	if (*warning)
		ctl_warn("%s", warning);
}

int cmd_vm_set(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = change_of(call);
	size_t sizes = count_sizes(call);
	struct ctl_error error = { 0 };
	int exit;

	if (spec_command_is_asked(call))
		return cmd_vm_set_by_spec(ctl, call);
	if (find_boot_order(call))
		return set_boot_order(ctl, call);
	if (sizes && sizes == call->words_n - 1)
		return set_size(ctl, call);
	if (sizes || cli_has(call, "next-start")) {
		error = ctl_error_make(
			EXIT_USAGE, "invalid",
			sizes ? "set memory= and vcpus= in a separate command, because changing "
				"them needs the guest's cooperation"
			      : "--next-start applies only to memory and vcpus; other settings "
				"take effect immediately");
		return ctl_fail(ctl, &error);
	}
	exit = change_command(
		ctl, "vm_set",
		json_pack("{s:s,s:o}", "name", change.name, "changes", changes_of(ctl, call)),
		&change);
	if (exit == EXIT_OK)
		warn_of_back(ctl, call, change.name);
	return exit;
}

int cmd_vm_discard_edit(struct ctl *ctl, const struct cli_call *call)
{
	return hardware_send_change(
		ctl, call,
		json_pack("{s:s,s:s}", "do", "vm-discard-edit", "name", cli_word(call, 0)));
}

/* ---- where a disk is ---- */

/* VOLUME:FILE as a path, which the caller frees; a path stays what it is. */
static char *disk_resolve_path(struct ctl *ctl, const char *word, struct ctl_error *ret_error)
{
	json_t *volumes = NULL;
	char *path;

	if (strchr(word, ':') && word[0] != '/' &&
	    !ctl_ask_list(ctl, ctl_request("volumes"), &volumes, ret_error))
		return NULL;
	path = new_disk_resolve(volumes, word, ret_error);
	json_decref(volumes);
	return path;
}

static bool ends_in(const char *path, const char *end)
{
	size_t len = strlen(path), n = strlen(end);

	return len > n && strcmp(path + len - n, end) == 0;
}

/* "qcow2" or "raw", by the file's name. */
static const char *format_by_name(const char *path)
{
	return ends_in(path, ".qcow2") ? "qcow2" : "raw";
}

static bool begins_as_qcow2(const char *path)
{
	struct qcow2_header header;

	return qcow2_read_path(path, QCOW2_NEED_MAGIC, &header);
}

/*
 * An image's content does not prove its format: a guest can write a header into a raw image, and
 * name any file as a part of it. So the user has to know the format.
 */
static const char *choose_format(const struct cli_call *call, const char *path,
				 struct ctl_error *ret_error)
{
	const char *format = cli_value(call, "format"), *by_name = format_by_name(path);

	if (format || cli_has(call, "size") || access(path, R_OK) < 0 ||
	    begins_as_qcow2(path) == (strcmp(by_name, "qcow2") == 0))
		return format ? format : by_name;
	*ret_error = ctl_error_input(EXIT_USAGE, "--format",
				     "the name of %s suggests %s, but its content %s: specify "
				     "--format raw or --format qcow2",
				     path, by_name,
				     strcmp(by_name, "raw") == 0 ? "looks like qcow2"
								 : "does not match");
	return NULL;
}

/* ---- vm disk ---- */

static char *directory_of_disk(const char *path)
{
	return mem_strndup(path, (size_t)(strrchr(path, '/') - path));
}

/* Only a node that reaches the volume can tell: the directory must exist. */
static bool is_missing(const char *path)
{
	_cleanup_(freep) char *directory = directory_of_disk(path);

	return access(path, F_OK) < 0 && errno == ENOENT && access(directory, F_OK) == 0;
}

static bool disk_place_is_mounted(struct ctl *ctl, const char *path, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *volumes = NULL;
	const json_t *volume;

	if (!ctl_ask_list(ctl, ctl_request("volumes"), &volumes, ret_error))
		return false;
	volume = volume_of_file(volumes, path);
	return !volume || new_disk_check_mounted(volume, NEW_DISK_ELSEWHERE, ret_error);
}

static bool disk_create_file(struct ctl *ctl, const char *path, const char *format,
			     const char *size, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *why = NULL;
	uint64_t bytes;
	int fd;

	if (text_parse_size(size, &bytes) < 0 || !bytes) {
		*ret_error = ctl_error_input(EXIT_FAILED, "--size",
					     "the size must look like 20G, not '%s'",
					     size);
		return false;
	}
	if (!disk_place_is_mounted(ctl, path, ret_error))
		return false;
	if (cli_has(ctl->call, "plan"))
		return is_missing(path) ||
		       CTL_REFUSE(ret_error, "invalid", "%s cannot be created, because it already "
				  "exists or its directory does not", path);
	/* qemu-img would write over what is there. */
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0) {
		*ret_error = ctl_error_make(
			EXIT_FAILED, errno == EEXIST ? "exists" : "invalid", "%s%s%s", path,
			errno == EEXIST ? " already exists: omit --size to add the existing image"
					: ": ",
			errno == EEXIST ? "" : strerror(errno));
		return false;
	}
	close(fd);
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(ctl);
	if (new_disk_create(path, format, bytes, cli_has(ctl->call, "thin"), &why) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "cannot create %s: %s", path, why);
	unlink(path);
	return false;
}

static bool disk_prepare_file(struct ctl *ctl, const struct cli_call *call, const char *path,
			      const char *format, struct ctl_error *ret_error)
{
	const char *size = cli_value(call, "size");

	if (size)
		return disk_create_file(ctl, path, format, size, ret_error);
	if (cli_has(call, "thin")) {
		*ret_error = ctl_error_input(EXIT_USAGE, "--thin", "--thin applies only to a new "
					     "disk: omit it, or specify a size");
		return false;
	}
	if (!is_missing(path))
		return true;
	*ret_error = ctl_error_input(EXIT_FAILED, cli_word(call, 1),
				     "%s does not exist: to create it, specify a size, such as "
				     "--size 20G", path);
	return false;
}

/* The guest may have the disk although the operation has not succeeded, so its file is kept. */
static void say_disk_stays(const char *vm, const char *path, const char *format)
{
	ctl_say("The newly created image %s was kept: to try again with it, run clusterctl vm disk "
		"add %s %s --format %s", path, vm, path, format);
}

/* If the cluster refuses the disk, a file that was made for it is removed: it is empty. */
static int disk_send_add(struct ctl *ctl, const struct cli_call *call, const char *path,
			 const char *format, json_t *request)
{
	struct change change = change_of(call);
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;
	int exit;

	if (!ctl_change(ctl, request, &verdict, &error)) {
		if (cli_has(call, "size") && !cli_has(call, "plan") && error.exit != EXIT_UNKNOWN)
			unlink(path);
		return ctl_fail(ctl, &error);
	}
	exit = change_finish(ctl, verdict, &change);
	if (exit != EXIT_OK && cli_has(call, "size"))
		say_disk_stays(change.name, path, format);
	return exit;
}

static json_t *disk_request(const struct cli_call *call, const char *path, const char *format)
{
	json_t *request = request_of(call, "vm-disk-add");

	put_text(request, "source", path);
	put_text(request, "format", format);
	put_text(request, "target", cli_value(call, "target"));
	put_text(request, "bus", cli_value(call, "bus"));
	json_object_set_new(request, "readonly", json_boolean(cli_has(call, "readonly")));
	if (cli_has(call, "plan"))
		json_object_set_new(request, "plan", json_true());
	return request;
}

static bool vm_has_target(const void *vm, const char *target)
{
	return vm_spec_device(json_object_get(json_object_get(vm, "essence"), "disks"), "target",
			      target);
}

/* VOLUME:SIZE: an image in the directory of the VM. */
static bool make_disk(struct ctl *ctl, const struct cli_call *call, const json_t *volumes,
		      const json_t *vm, struct new_disks *disks, struct ctl_error *ret_error)
{
	const char *format = cli_value(call, "format"), *wanted = cli_value(call, "target");
	_cleanup_(freep) char *word = mem_printf("%s%s%s%s", cli_word(call, 1),
						 format ? ",format=" : "", format ? format : "",
						 cli_has(call, "thin") ? ",thin=yes" : "");
	const struct choice choice = { .bus = cli_value(call, "bus"), .is_taken = vm_has_target,
				       .context = vm };
	char target[HARDWARE_TARGET_SIZE];

	if (!new_disks_read(disks, volumes, word, ret_error))
		return false;
	/* The argument may have been the VM's uuid. */
	disks->vm = field_text(vm, "name");
	if (!vm_directory_holds_disk(field_text(disks->disks[0].volume, "target"), disks->vm, vm) &&
	    !new_disks_choose_directories(disks, ctl, ret_error))
		return false;
	/* The file is named after the target that the cluster nearly always gives the disk. */
	choice_target(NULL, &choice, target);
	new_disks_place(disks, 0, wanted && text_valid_name(wanted, 8) ? wanted : target);
	if (!cli_has(call, "plan"))
		return new_disks_make(disks, ctl, ret_error);
	return new_disks_fit(disks, ret_error) && new_disks_plan_devices(disks, ctl, ret_error);
}

static int add_new_disk(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = change_of(call);
	json_t *volumes = NULL, *vm = NULL, *request, *verdict = NULL;
	struct new_disks disks = { 0 };
	struct ctl_error error = { 0 };
	bool made = ctl_ask_list(ctl, ctl_request("volumes"), &volumes, &error) &&
		    ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", change.name),
				   &vm, &error) &&
		    make_disk(ctl, call, volumes, vm, &disks, &error);
	int exit;

	request = made ? disk_request(call, disks.disks[0].path, disks.disks[0].format) : NULL;
	json_object_set_new(request, "thin", json_boolean(made && disks.disks[0].discards));
	if (made && disks.disks[0].is_device && cli_has(call, "plan")) {
		json_decref(request);
		verdict = json_pack("{s:i,s:i,s:s}", "op", 0, "record", 0, "text",
				    "the volume has room for the disk; the VM is checked only once "
				    "the logical volume exists");
		exit = change_finish(ctl, verdict, &change);
	} else if (made && ctl_change(ctl, request, &verdict, &error)) {
		exit = change_finish(ctl, verdict, &change);
		if (exit != EXIT_OK)
			say_disk_stays(change.name, disks.disks[0].path, disks.disks[0].format);
	} else {
		if (error.exit != EXIT_UNKNOWN)
			new_disks_undo(&disks);
		exit = ctl_fail(ctl, &error);
	}
	new_disks_free(&disks);
	json_decref(volumes);
	json_decref(vm);
	return exit;
}

static bool looks_like_cd(const char *path)
{
	return ends_in(path, ".iso") || ends_in(path, ".ISO") || cd_image_has_signature(path);
}

/* A guest that writes to an ISO damages it for every other VM. */
static bool disk_is_meant(const struct cli_call *call, const char *path,
			  struct ctl_error *ret_error)
{
	if (cli_has(call, "readonly") || cli_has(call, "format") || cli_has(call, "size") ||
	    !looks_like_cd(path))
		return true;
	*ret_error = ctl_error_input(EXIT_USAGE, cli_word(call, 1),
				     "%s is a CD image: insert it into a drive with clusterctl vm "
				     "cd insert %s %s. To add it as a read-only disk, use "
				     "--readonly; for a writable disk, use --format raw",
				     path, cli_word(call, 0),
				     cli_word(call, 1));
	return false;
}

/* The daemon is asked first, because its refusal names the VM that needs the file. */
static bool disk_is_top(struct ctl *ctl, const char *path, json_t *request,
			struct ctl_error *ret_error)
{
	json_auto_t *volumes = NULL, *verdict = NULL;
	json_t *plan;
	struct stat st;

	if (cli_has(ctl->call, "size") || cli_has(ctl->call, "readonly") || stat(path, &st) < 0 ||
	    !S_ISREG(st.st_mode))
		return true;
	plan = json_deep_copy(request);
	json_object_set_new(plan, "plan", json_true());
	return ctl_change(ctl, plan, &verdict, ret_error) &&
	       ctl_ask_list(ctl, ctl_request("volumes"), &volumes, ret_error) &&
	       content_is_top(ctl, volumes, path, ret_error);
}

static int disk_add_file(struct ctl *ctl, const struct cli_call *call)
{
	struct ctl_error error = { 0 };
	_cleanup_(freep) char *path = disk_resolve_path(ctl, cli_word(call, 1), &error);
	const char *format = path ? choose_format(call, path, &error) : NULL;
	json_t *request;

	if (!format || !disk_is_meant(call, path, &error) ||
	    !disk_prepare_file(ctl, call, path, format, &error))
		return ctl_fail(ctl, &error);
	request = disk_request(call, path, format);
	if (!disk_is_top(ctl, path, request, &error)) {
		json_decref(request);
		return ctl_fail(ctl, &error);
	}
	if (cli_has(call, "size")) {
		_cleanup_(freep) char *home = directory_of_disk(path);
		bool is_thin = cli_has(call, "thin") || discard_suits_unreserved(home);

		json_object_set_new(request, "thin", json_boolean(is_thin));
	}
	return disk_send_add(ctl, call, path, format, request);
}

int cmd_vm_disk_add(struct ctl *ctl, const struct cli_call *call)
{
	bool is_new = new_disk_is_asked(cli_word(call, 1)) && !cli_has(call, "size");

	return is_new ? add_new_disk(ctl, call) : disk_add_file(ctl, call);
}

int cmd_vm_disk_remove(struct ctl *ctl, const struct cli_call *call)
{
	json_t *request = request_of(call, "vm-disk-remove");

	put_text(request, "target", cli_word(call, 1));
	return hardware_send_change(ctl, call, request);
}

/* ---- vm cd ---- */

static int cd_send(struct ctl *ctl, const struct cli_call *call, const char *verb, const char *path)
{
	json_t *request = request_of(call, verb);

	put_text(request, "source", path);
	put_text(request, "target", cli_value(call, "target"));
	json_object_set_new(request, "force", json_boolean(cli_has(call, "force")));
	return hardware_send_change(ctl, call, request);
}

/* An owner must neither put another file before the guest, nor learn whether it exists. */
static bool cd_is_allowed(struct ctl *ctl, const char *path, struct ctl_error *ret_error)
{
	json_auto_t *volumes = NULL;

	if (!*ctl->owner_of)
		return true;
	if (!ctl_ask_list(ctl, ctl_request("volumes"), &volumes, ret_error))
		return false;
	if (content_is_listed_iso(volumes, path))
		return true;
	*ret_error = ctl_error_make(EXIT_DENIED, "denied", "permission denied: an owner may insert "
				    "only an ISO that clusterctl image list shows");
	return false;
}

int cmd_vm_cd_insert(struct ctl *ctl, const struct cli_call *call)
{
	struct ctl_error error = { 0 };
	_cleanup_(freep) char *path = disk_resolve_path(ctl, cli_word(call, 1), &error);

	if (!path || !cd_is_allowed(ctl, path, &error) || !cd_image_is_fit(ctl, path, &error))
		return ctl_fail(ctl, &error);
	if (!is_missing(path))
		return cd_send(ctl, call, "vm-cd-insert", path);
	error = ctl_error_input(EXIT_FAILED, cli_word(call, 1),
				"%s does not exist: copy the image there first",
				path);
	return ctl_fail(ctl, &error);
}

int cmd_vm_cd_eject(struct ctl *ctl, const struct cli_call *call)
{
	return cd_send(ctl, call, "vm-cd-eject", NULL);
}

/* ---- settings of devices ---- */

/* The words from `first` on become keys of the request; a bare one is the first key's value. */
static int send_settings(struct ctl *ctl, const struct cli_call *call, size_t first,
			 json_t *request)
{
	for (size_t i = first; i < call->words_n; i++) {
		_cleanup_(freep) char *mac = NULL;
		const char *value = call->words[i];
		char key[PARAMS_KEY_MAX];
		struct ctl_error error;

		if (!cli_split(call->words[i], key, sizeof(key), &value))
			text_copy(key, sizeof(key), call->command->keys[0].name);
		if (json_object_get(request, key)) {
			json_decref(request);
			error = ctl_error_make(EXIT_USAGE, "invalid",
					       "%s is given twice: remove '%s'", key,
					       call->words[i]);
			return ctl_fail(ctl, &error);
		}
		mac = strcmp(key, "mac") == 0 ? input_normalize(TYPED_MAC, value) : NULL;
		put_text(request, key, mac ? mac : value);
	}
	return hardware_send_change(ctl, call, request);
}

int cmd_vm_disk_set(struct ctl *ctl, const struct cli_call *call)
{
	json_t *request;

	if (spec_command_is_asked(call))
		return cmd_vm_set_by_spec(ctl, call);
	request = json_pack("{s:s,s:s}", "do", "vm-disk-set", "name", cli_word(call, 0));
	put_text(request, "target", cli_word(call, 1));
	return send_settings(ctl, call, 2, request);
}

/* ---- vm nic ---- */

int cmd_vm_nic_add(struct ctl *ctl, const struct cli_call *call)
{
	json_t *request = request_of(call, "vm-nic-add");

	put_text(request, "model", cli_value(call, "model"));
	put_text(request, "mac", cli_value(call, "mac"));
	return send_settings(ctl, call, 1, request);
}

int cmd_vm_nic_set(struct ctl *ctl, const struct cli_call *call)
{
	const char *word = cli_word(call, 1);
	struct ctl_error error;

	if (call->words_n == 2 && !strchr(word, '=')) {
		error = ctl_error_make(EXIT_USAGE, "invalid",
				       "'%s' is not a valid setting: it must look like bridge=br0 "
				       "or link=down",
				       word);
		return ctl_fail(ctl, &error);
	}
	if (spec_command_is_asked(call))
		return cmd_vm_set_by_spec(ctl, call);
	return send_settings(ctl, call, 1, request_of(call, "vm-nic-set"));
}

int cmd_vm_nic_remove(struct ctl *ctl, const struct cli_call *call)
{
	json_t *request = request_of(call, "vm-nic-remove");

	put_text(request, "mac", cli_word(call, 1));
	return hardware_send_change(ctl, call, request);
}
