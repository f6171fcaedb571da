/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "conf/conf.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <syslog.h>

#include <ini.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/user_input.h"
#include "wire/utf8.h"

enum { CONF_LINE_MAX = 180, CONF_PATH_MAX = 90, CONF_KEYS_MAX = 8 };

struct reading {
	struct conf *conf;
	FILE *file;
	const char *path;
	int line;
	int given[CONF_KEYS_MAX];	/* the line of each key; 0: not yet */
	bool bad;
	char *why;
	size_t size;
};

void conf_init(struct conf *conf)
{
	*conf = (struct conf){
		.state_dir = mem_strdup(CLUSTERD_STATE_DIR),
		.run_dir = mem_strdup(CLUSTERD_RUN_DIR),
		.agent_dir = mem_strdup(CLUSTERD_AGENT_DIR),
		.libvirt_uri = mem_strdup("qemu:///system"),
		.secret_key = mem_strdup(CLUSTERD_CONF_DIR "/secret.key"),
		.log_level = LOG_INFO,
		.read_all = true,
	};
}

void conf_free(struct conf *conf)
{
	free(conf->state_dir);
	free(conf->run_dir);
	free(conf->agent_dir);
	free(conf->libvirt_uri);
	free(conf->secret_key);
	*conf = (struct conf){ 0 };
}

/* ---------------------------------------------------------------- values */

/* Each takes a value or answers with what a good one looks like. */

static void conf_set_text(char **to, const char *value)
{
	free(*to);
	*to = mem_strdup(value);
}

/* Socket addresses have 108 bytes, hence the limit. */
static const char *take_path(char **to, const char *value)
{
	if (value[0] != '/' || strlen(value) > CONF_PATH_MAX)
		return "specify an absolute path of at most 90 characters";
	conf_set_text(to, value);
	return NULL;
}

static const char *take_state_dir(struct conf *conf, const char *value)
{
	return take_path(&conf->state_dir, value);
}

static const char *take_run_dir(struct conf *conf, const char *value)
{
	return take_path(&conf->run_dir, value);
}

static const char *take_agent_dir(struct conf *conf, const char *value)
{
	if (value[0] != '/')
		return "specify an absolute path";
	conf_set_text(&conf->agent_dir, value);
	return NULL;
}

static const char *take_secret_key(struct conf *conf, const char *value)
{
	if (value[0] != '/')
		return "specify an absolute path";
	conf_set_text(&conf->secret_key, value);
	return NULL;
}

static const char *take_libvirt_uri(struct conf *conf, const char *value)
{
	if (!strstr(value, "://"))
		return "specify a libvirt URI such as qemu:///system";
	conf_set_text(&conf->libvirt_uri, value);
	return NULL;
}

static const char *take_memory(struct conf *conf, const char *value)
{
	_cleanup_(freep) char *mib = input_in_units("MiB", value);

	if (text_parse_uint(mib ? mib : value, 0, UINT64_C(1) << 30, &conf->memory_mib) < 0)
		return "specify a number of MiB, a size such as 64G, or 0 for the node's actual "
		       "memory";
	return NULL;
}

static const struct {
	const char *word;
	int level;
} levels[] = {
	{ "error", LOG_ERR },	{ "warning", LOG_WARNING }, { "notice", LOG_NOTICE },
	{ "info", LOG_INFO },	{ "debug", LOG_DEBUG },
};

const char *conf_level_word(int level)
{
	for (size_t i = 0; i < ARRAY_SIZE(levels); i++)
		if (levels[i].level >= level)
			return levels[i].word;
	return "debug";
}

static const char *take_log_level(struct conf *conf, const char *value)
{
	for (size_t i = 0; i < ARRAY_SIZE(levels); i++)
		if (strcasecmp(levels[i].word, value) == 0) {
			conf->log_level = levels[i].level;
			return NULL;
		}
	return "specify error, warning, notice, info or debug";
}

static const char *take_read_access(struct conf *conf, const char *value)
{
	if (strcasecmp(value, "all") != 0 && strcasecmp(value, "group") != 0)
		return "specify 'all' (all users) or 'group' (members of the group clusterd)";
	conf->read_all = strcasecmp(value, "all") == 0;
	return NULL;
}

static const struct {
	const char *name;
	const char *(*take)(struct conf *conf, const char *value);
} keys[] = {
	{ "state_dir", take_state_dir },     { "run_dir", take_run_dir },
	{ "agent_dir", take_agent_dir },     { "libvirt_uri", take_libvirt_uri },
	{ "memory_mib", take_memory },	     { "secret_key", take_secret_key },
	{ "log_level", take_log_level },     { "read_access", take_read_access },
};

_Static_assert(ARRAY_SIZE(keys) <= CONF_KEYS_MAX, "a place for the line of each key");

/* ---------------------------------------------------------------- file */

/* The first complaint counts. */
__attribute__((format(printf, 2, 3))) static void conf_complain(struct reading *reading,
								const char *format, ...)
{
	va_list args;
	int n;

	if (reading->bad)
		return;
	reading->bad = true;
	n = snprintf(reading->why, reading->size, "%s:%d: ", reading->path, reading->line);
	if (n < 0 || (size_t)n >= reading->size)
		return;
	va_start(args, format);
	vsnprintf(reading->why + n, reading->size - (size_t)n, format, args);
	va_end(args);
	/* The file is quoted in it, and may be anything. */
	wire_text_line(reading->why);
}

static void complain_about_key(struct reading *reading, const char *name)
{
	const char *names[ARRAY_SIZE(keys)];
	_cleanup_(freep) char *known = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		names[i] = keys[i].name;
	known = text_join(names, ARRAY_SIZE(keys), ", ");
	conf_complain(reading, "unknown key '%s': remove the line or use one of %s", name,
		      known);
}

/* "/var/lib/x # mine" would be a directory of that name, with an empty store in it. */
static bool has_comment(const char *value)
{
	for (const char *at = value; *at; at++)
		if ((*at == '#' || *at == ';') && (at == value || isspace((unsigned char)at[-1])))
			return true;
	return false;
}

static int take_key(struct reading *reading, size_t key, const char *value)
{
	const char *remedy;

	if (reading->given[key]) {
		conf_complain(reading,
			      "%s is already set in line %d: remove one of the two lines",
			      keys[key].name, reading->given[key]);
		return 0;
	}
	reading->given[key] = reading->line;
	if (has_comment(value)) {
		conf_complain(reading,
			      "%s = %s is not valid: a comment must not follow a value; put it on "
			      "its own line",
			      keys[key].name, value);
		return 0;
	}
	remedy = keys[key].take(reading->conf, value);
	if (remedy)
		conf_complain(reading, "%s = %s is not valid: %s", keys[key].name, value,
			      remedy);
	return !remedy;
}

static int conf_take_entry(void *user, const char *section, const char *name, const char *value)
{
	struct reading *reading = user;

	if (strcmp(section, "clusterd") != 0) {
		conf_complain(reading, "'%s' is outside any section: add [clusterd] above it",
			      name);
		return 0;
	}
	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		if (strcmp(keys[i].name, name) == 0)
			return take_key(reading, i, value);
	complain_about_key(reading, name);
	return 0;
}

/* inih tells of a section only by the keys in it, and one without any counts, too. */
static void check_section(struct reading *reading, const char *line)
{
	static const char mark[] = "\xef\xbb\xbf";	/* editors begin files with it */
	const char *end;

	if (reading->line == 1 && strncmp(line, mark, strlen(mark)) == 0)
		line += strlen(mark);
	while (isspace((unsigned char)*line))
		line++;
	end = *line == '[' ? strchr(line, ']') : NULL;
	if (end && (end - line != 9 || memcmp(line, "[clusterd", 9) != 0))
		conf_complain(reading, "unknown section %.*s: the only section is [clusterd]",
			      (int)(end + 1 - line), line);
	/* inih would drop the rest of the line. */
	if (end && !strchr("#;", end[1 + strspn(end + 1, " \t\r\n")]))
		conf_complain(reading,
			      "unexpected text after [clusterd]: put each key on its own line");
}

/* inih does not tell lines to its callers, so they are counted where it reads them. */
static char *conf_read_line(char *line, int size, void *user)
{
	struct reading *reading = user;
	size_t len;

	/* Then the last NUL is the one that fgets() has put behind what it read. */
	memset(line, '\n', (size_t)size);
	if (!fgets(line, size, reading->file))
		return NULL;
	reading->line++;
	len = strlen(line);
	if (memchr(line + len + 1, '\0', (size_t)size - len - 1)) {
		conf_complain(reading, "the line contains a NUL byte, so the file is damaged or in "
			      "UTF-16: save it as UTF-8");
		return NULL;
	}
	/* A comment would hide all that follows it, and the defaults would hold. */
	if (line[strcspn(line, "\r") + strspn(line + strcspn(line, "\r"), "\r\n")]) {
		conf_complain(reading, "a line ends with CR alone: save the file with Linux or "
			      "Windows line endings");
		return NULL;
	}
	if (len > CONF_LINE_MAX || (len > 0 && line[len - 1] != '\n' && !feof(reading->file))) {
		conf_complain(reading, "the line is too long: at most %d characters",
			      CONF_LINE_MAX);
		return NULL;
	}
	check_section(reading, line);
	return line;
}

static void close_file(FILE **file)
{
	if (*file)
		fclose(*file);
}

int conf_read(struct conf *conf, const char *path, char *ret_why, size_t size)
{
	_cleanup_(close_file) FILE *file = fopen(path, "re");
	struct reading reading = { .conf = conf, .file = file, .path = path, .why = ret_why,
				   .size = size };
	int result;

	if (!file)
		return -errno;
	ini_allow_multiline = false;
	ini_allow_inline_comments = false;
	result = ini_parse_stream(conf_read_line, &reading, conf_take_entry, &reading);
	if (reading.bad)
		return -EINVAL;
	if (ferror(file))
		return -EIO;
	if (result != 0) {
		reading.line = result;
		conf_complain(&reading,
			      "syntax error: expected [clusterd], followed by key = value lines");
		return -EINVAL;
	}
	return 0;
}

void conf_of_node(struct conf *conf, char ret_why[CONF_WHY_SIZE])
{
	ret_why[0] = '\0';
	conf_init(conf);
	conf_read(conf, CLUSTERD_CONF_DIR "/clusterd.conf", ret_why, CONF_WHY_SIZE);
}
