/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm import: chooses the way of importing. */
#include "base/mem.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/import/import.h"
#include "clusterctl/vm/definition.h"
#include "clusterctl/vm/file_type.h"
#include "domain/definition.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* ---- which way ---- */

enum import_mode { IMPORT_DEFINITION = 1, IMPORT_IMAGES = 2, IMPORT_DOMAIN = 4 };

/* The ways that an option applies to; options for all ways are not listed. */
static const struct {
	const char *option;
	unsigned modes;
	const char *instead;
} applies_to[] = {
	{ "name", IMPORT_DEFINITION | IMPORT_IMAGES,
	  "a domain imported from a node keeps its name; rename it there with virsh domrename "
	  "while it is off" },
	{ "copy-disks", IMPORT_DEFINITION, "use --volume to choose where disk images are copied" },
	{ "yes", IMPORT_DEFINITION, "this kind of import does not ask for confirmation" },
	{ "trust", IMPORT_DEFINITION, "only a libvirt definition can refer to a node's resources" },
	{ "volume", IMPORT_IMAGES, "use --copy-disks VOLUME to copy the disks of a definition" },
	{ "overlay", IMPORT_IMAGES, "give the disk images in place of the definition" },
	{ "memory", IMPORT_IMAGES, "the value comes from the definition" },
	{ "vcpus", IMPORT_IMAGES, "the value comes from the definition" },
	{ "firmware", IMPORT_IMAGES, "the value comes from the definition" },
	{ "bus", IMPORT_IMAGES, "the value comes from the definition" },
	{ "cloud-init", IMPORT_DEFINITION | IMPORT_IMAGES,
	  "a domain on a node is imported unchanged" },
	{ "network", IMPORT_DEFINITION | IMPORT_IMAGES,
	  "a domain on a node is imported unchanged" },
	{ "net", IMPORT_DEFINITION | IMPORT_IMAGES, "a domain on a node is imported unchanged" },
	{ "format", IMPORT_DEFINITION | IMPORT_IMAGES, "a domain on a node is imported unchanged" },
};

static bool options_fit(const struct cli_call *call, enum import_mode import_mode,
			struct ctl_error *ret_error)
{
	for (size_t i = 0; i < ARRAY_SIZE(applies_to); i++) {
		if (!cli_has(call, applies_to[i].option) || (applies_to[i].modes & import_mode))
			continue;
		*ret_error = ctl_error_make(
			EXIT_USAGE, "invalid",
			"--%s does not apply to this import: %s", applies_to[i].option,
			import_mode == IMPORT_DOMAIN && !(applies_to[i].modes & IMPORT_DEFINITION)
				? "a domain on a node is imported unchanged"
				: applies_to[i].instead);
		return false;
	}
	if (cli_has(call, "overlay") && cli_has(call, "format")) {
		*ret_error = ctl_error_input(EXIT_USAGE, "--format",
					     "--format cannot be used with --overlay, because an "
					     "overlay is always qcow2: give it to vm disk move");
		return false;
	}
	return true;
}

/* Stdin must be text, and can be read only once. */
static bool source_read_text(const struct cli_call *call, struct buf *ret,
			     struct ctl_error *ret_error)
{
	const char *path = cli_word(call, 0);
	int r = arguments_read_text(path, DOMAIN_XML_MAX, ret);

	if (r == 0)
		return true;
	if (r == -EFBIG)
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
					    "%s: too large for a definition: the limit is %d KiB",
					    path, DOMAIN_XML_MAX / 1024);
	else
		*ret_error = ctl_error_input(EXIT_FAILED, path, "%s: %s", path,
					     r == -EILSEQ ? "not UTF-8 text" : strerror(-r));
	return false;
}

static bool source_detect_type(const struct cli_call *call, enum file_type *ret,
			       struct buf *ret_text, struct ctl_error *ret_error)
{
	const char *path = cli_word(call, 0);
	_cleanup_(buf_free) struct buf why = { 0 };
	bool is_stdin = strcmp(path, "-") == 0;

	if (is_stdin && !source_read_text(call, ret_text, ret_error))
		return false;
	*ret = is_stdin ? file_type_judge(ret_text, &why) : file_type_look(path, &why);
	/* Stdin carries only text, so the parser of definitions will say what is wrong. */
	if (is_stdin && *ret == BROUGHT_DISK)
		*ret = BROUGHT_DEFINITION;
	if (*ret == BROUGHT_PACKED && !is_stdin)
		*ret = BROUGHT_DISK;
	if (*ret == BROUGHT_OTHER || *ret == BROUGHT_PACKED) {
		*ret_error =
			ctl_error_input(EXIT_FAILED, path, "%s: %s", path, buf_str(&why));
		return false;
	}
	return is_stdin || *ret == BROUGHT_DISK || *ret == BROUGHT_OVA ||
	       source_read_text(call, ret_text, ret_error);
}

static enum import_mode import_mode_of(enum file_type brought)
{
	return brought == BROUGHT_DEFINITION ? IMPORT_DEFINITION : IMPORT_IMAGES;
}

static bool check_single_source(const struct cli_call *call, enum file_type brought,
				struct ctl_error *ret_error)
{
	if (brought != BROUGHT_DEFINITION || !cli_word(call, 1))
		return true;
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
				    "%s is a definition, which already lists its disks: import it "
				    "without other files",
				    cli_word(call, 0));
	return false;
}

static int import_by_type(struct import *import, enum file_type brought, const struct buf *text)
{
	const char *path = cli_word(import->call, 0);

	switch (brought) {
	case BROUGHT_DEFINITION:
		return import_definition(import, path, buf_str(text));
	case BROUGHT_DISK:
		return import_images(import, NULL);
	default:
		return import_described(import, brought, path, text);
	}
}

/* The directory of a guest stands for the description in it. */
static bool source_from_directory(struct cli_call *call, char **ret_file,
				  struct ctl_error *ret_error)
{
	const char *path = cli_word(call, 0);
	_cleanup_(buf_free) struct buf why = { 0 };

	if (file_type_find(path, ret_file, &why) < 0) {
		*ret_error =
			ctl_error_input(EXIT_FAILED, path, "%s: %s", path, buf_str(&why));
		return false;
	}
	if (*ret_file)
		call->words[0] = *ret_file;
	return true;
}

/* ---- --warm ---- */

static bool warm_options_fit(const struct cli_call *call, struct ctl_error *ret_error)
{
	static const char *const only[] = { "finish", "abandon", "compare", "plan" };
	static const struct {
		const char *option, *instead;
		bool is_of_libvirt; /* only then it does not apply */
	} others[] = {
		{ "from", "--from takes over a domain whose disks are already on a volume" },
		{ "copy-disks", "use --volume to choose where the disks are copied" },
		{ "overlay", "an import either copies in passes or starts on overlays" },
		{ "format", "the setting vm.disk_format determines the format" },
		{ "cloud-init", "the guest is imported unchanged" },
		{ "yes", "this kind of import does not ask for confirmation" },
		{ "memory", "the value comes from the definition", true },
		{ "vcpus", "the value comes from the definition", true },
		{ "firmware", "the value comes from the definition", true },
		{ "bus", "the value comes from the definition", true },
	};
	const char *source = cli_value(call, "warm");

	for (size_t i = 0; !source && i < ARRAY_SIZE(only); i++)
		if (cli_has(call, only[i])) {
			*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
						    "--%s requires --warm SOURCE%s", only[i],
						    strcmp(only[i], "plan") == 0
							    ? "; use --print to preview other "
							      "imports"
							    : "");
			return false;
		}
	for (size_t i = 0; source && i < ARRAY_SIZE(others); i++)
		if (cli_has(call, others[i].option) &&
		    (!others[i].is_of_libvirt || strncmp(source, "qemu", 4) == 0)) {
			*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
						    "--%s cannot be used with --warm: %s",
						    others[i].option,
						    others[i].instead);
			return false;
		}
	return true;
}

static int import_by_passes(struct ctl *ctl, const struct cli_call *call)
{
	struct import import = { 0 };
	struct ctl_error error = { 0 };
	int exit = definition_check_settings(call, &error) &&
				   import_begin(&import, ctl, call, &error)
			   ? import_warm(&import)
			   : ctl_fail(ctl, &error);

	import_end(&import);
	return exit;
}

int cmd_vm_import(struct ctl *ctl, const struct cli_call *given)
{
	struct cli_call normalized = *given;
	const struct cli_call *call = &normalized;
	struct import import = { .ctl = ctl, .call = call };
	_cleanup_(freep) char *file = NULL;
	_cleanup_(buf_free) struct buf text = { 0 };
	bool is_domain = cli_has(call, "from");
	enum file_type brought = BROUGHT_DISK;
	struct ctl_error error = { 0 };
	int exit;

	if (!warm_options_fit(call, &error))
		return ctl_fail(ctl, &error);
	if (cli_has(call, "warm"))
		return import_by_passes(ctl, call);
	if (!cli_word(call, 0) && !is_domain) {
		error = ctl_error_make(EXIT_USAGE, "invalid",
				       "specify what to import: a definition, disk images, or a "
				       "libvirt domain with --from NODE");
		return ctl_fail(ctl, &error);
	}
	if ((!is_domain && (!source_from_directory(&normalized, &file, &error) ||
			    !source_detect_type(call, &brought, &text, &error))) ||
	    !options_fit(call, is_domain ? IMPORT_DOMAIN : import_mode_of(brought), &error) ||
	    !definition_check_settings(call, &error) ||
	    !check_single_source(call, brought, &error) ||
	    !import_begin(&import, ctl, call, &error))
		return ctl_fail(ctl, &error);
	exit = is_domain ? import_domain(&import) : import_by_type(&import, brought, &text);
	import_end(&import);
	return exit;
}
