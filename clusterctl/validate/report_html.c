/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A validation as a page: what needs attention first, then all that was looked at. */
#include "config.h"

#include <string.h>
#include <time.h>

#include "api/json_field.h"
#include "clusterctl/report/show.h"
#include "clusterctl/validate/report.h"

/* On a narrow screen each cell has a line of its own. A result is a word, not just a colour. */
static const char style[] =
	":root{--ink:#1f2328;--dim:#59636e;--line:#d1d9e0;--back:#fff;"
	"--pass:#116329;--warn:#7d4e00;--fail:#a40e26}\n"
	"@media screen and (prefers-color-scheme:dark){:root{color-scheme:dark;--ink:#e6edf3;"
	"--dim:#9da7b3;--line:#3d444d;--back:#0d1117;"
	"--pass:#56d364;--warn:#e3b341;--fail:#ff8e86}}\n"
	"body{font:16px/1.5 system-ui,sans-serif;color:var(--ink);background:var(--back);"
	"max-width:68em;margin:0 auto;padding:1.5em 1em 4em;overflow-wrap:anywhere}\n"
	"h1{margin:0}h2{margin:2.5em 0 .4em;font-size:1.15em;letter-spacing:.06em;"
	"text-transform:uppercase}\n"
	"p{margin:.4em 0}\n"
	"a{color:inherit}small,.none{color:var(--dim)}\n"
	"table{border-collapse:collapse;table-layout:fixed;width:100%}th:first-child{width:6.5em}\n"
	"th,td{border-top:1px solid var(--line);padding:.5em .8em .5em 0;text-align:left;"
	"vertical-align:top}\n"
	"th{color:var(--dim);font-weight:normal;border:0}\n"
	"b.pass,b.warn,b.fail{color:var(--pass);border:1px solid;border-radius:.3em;"
	"padding:0 .4em}\n"
	"b.warn{color:var(--warn)}b.fail{color:var(--fail);border-width:2px}\n"
	"ul{list-style:none;padding:0}li{margin:.5em 0}\n"
	"@media screen and (max-width:44em){tr,td{display:block}tr:first-child{display:none}"
	"td{border:0;padding:.2em 0}tr{border-top:1px solid var(--line);padding:.5em 0}}\n"
	"@media print{body{font-size:10pt;max-width:none;padding:0}tr,li{break-inside:avoid}"
	"h2{break-after:avoid}}\n";

/* ---------------------------------------------------------------- words */

static void write_text(const char *text, FILE *out)
{
	for (; *text; text++) {
		switch (*text) {
		case '<': fputs("&lt;", out); break;
		case '>': fputs("&gt;", out); break;
		case '&': fputs("&amp;", out); break;
		case '"': fputs("&quot;", out); break;
		default: fputc(*text, out);
		}
	}
}

static void write_element(const char *tag, const char *text, FILE *out)
{
	fprintf(out, "<%s>", tag);
	write_text(text, out);
	fprintf(out, "</%s>", tag);
}

static void write_list(const json_t *texts, FILE *out)
{
	const json_t *text;
	size_t i;

	json_array_foreach(texts, i, text) {
		fputs(i ? ", " : "", out);
		write_text(json_string_value(text), out);
	}
}

/* The reader may be in another time zone. */
static void write_time(json_int_t wall_ms, FILE *out)
{
	time_t seconds = (time_t)(wall_ms / 1000);
	char text[SHOW_TIME_SIZE], zone[16] = "";
	struct tm tm;

	if (localtime_r(&seconds, &tm))
		strftime(zone, sizeof(zone), " %z", &tm);
	fprintf(out, "%s%s", show_time(text, wall_ms), zone);
}

static void write_result(const json_t *check, FILE *out)
{
	const char *result = field_text(check, "result");

	if (*result == '-')
		fputs("<span class=\"none\">not known</span>", out);
	else
		fprintf(out, "<b class=\"%s\">%s</b>", result, result);
}

/* ---------------------------------------------------------------- what needs attention */

static void write_head(const json_t *validation, const json_t *status, FILE *out)
{
	const json_t *cluster = json_object_get(status, "cluster"), *node;
	size_t i;

	write_element("h1", field_text(cluster, "name"), out);
	fputs("\n<p>Cluster validation as of ", out);
	write_time(field_number(validation, "at_ms"), out);
	fputs(".</p>\n<p><small>Nodes: ", out);
	json_array_foreach(json_object_get(status, "nodes"), i, node) {
		fputs(i ? ", " : "", out);
		write_text(field_text(node, "name"), out);
	}
	fputs(". Cluster ", out);
	write_text(field_text(cluster, "uuid"), out);
	fputs(". Written by clusterctl " PACKAGE_VERSION ".</small></p>\n", out);
}

static void write_last(const json_t *last, FILE *out)
{
	const json_t *fresh = json_object_get(last, "new"), *gone = json_object_get(last, "gone");

	if (!json_is_object(last)) {
		fputs("<p>This is the first recorded validation.</p>\n", out);
		return;
	}
	fputs("<p>Compared with the previous validation, from ", out);
	write_time(field_number(last, "at_ms"), out);
	fputs(" by ", out);
	write_text(field_text(last, "who"), out);
	fputs(json_array_size(fresh) ? ": new problems: " : ": no new problems", out);
	write_list(fresh, out);
	fputs(json_array_size(gone) ? "; resolved: " : "", out);
	write_list(gone, out);
	fputs(".</p>\n", out);
}

static void write_alarms(const json_t *list, const char *result, FILE *out)
{
	const json_t *check;
	size_t i;

	json_array_foreach(list, i, check) {
		if (!field_is(check, "result", result))
			continue;
		fputs("<li>", out);
		write_result(check, out);
		fprintf(out, " <a href=\"#%s\">%s</a>: ", field_text(check, "check"),
			field_text(check, "check"));
		write_text(field_text(check, "detail"), out);
		fputs("</li>\n", out);
	}
}

static void write_summary(const json_t *validation, FILE *out)
{
	const json_t *list = json_object_get(validation, "checks");
	json_int_t passed = field_number(validation, "passed"),
		   warned = field_number(validation, "warned"),
		   failed = field_number(validation, "failed");

	fprintf(out, "<h2>In short</h2>\n<p>%" JSON_INTEGER_FORMAT " checks failed, %"
		JSON_INTEGER_FORMAT " warn, %" JSON_INTEGER_FORMAT " passed; of %"
		JSON_INTEGER_FORMAT " nothing is known, or there is nothing to check.</p>\n",
		failed, warned, passed,
		(json_int_t)json_array_size(list) - passed - warned - failed);
	write_last(json_object_get(validation, "last"), out);
	fputs("<ul>\n", out);
	write_alarms(list, "fail", out);
	write_alarms(list, "warn", out);
	fputs("</ul>\n", out);
}

/* ---------------------------------------------------------------- all checks */

static void write_check(const json_t *check, FILE *out)
{
	const char *detail = field_text(check, "detail");
	bool is_bad = field_is(check, "result", "warn") || field_is(check, "result", "fail");

	fprintf(out, "<tr id=\"%s\"><td>", field_text(check, "check"));
	write_result(check, out);
	fputs("</td><td>", out);
	write_text(field_text(check, "title"), out);
	fputs("<br><small>", out);
	write_text(field_text(check, "check"), out);
	fputs(": ", out);
	write_text(field_text(check, "why"), out);
	fputs("</small></td><td>", out);
	write_text(detail, out);
	if (is_bad) {
		fputs("<p><strong>What to do:</strong> ", out);
		write_text(field_text(check, "remedy"), out);
		fputs("</p>", out);
	}
	fputs("</td></tr>\n", out);
}

static void write_kind(const json_t *list, const char *kind, FILE *out)
{
	const json_t *check;
	size_t i;

	write_element("h2", kind, out);
	fputs("\n"
	      "<table>\n"
	      "<tr><th>Result</th><th>What is expected, and why</th><th>Found</th></tr>\n", out);
	json_array_foreach(list, i, check)
		if (field_is(check, "kind", kind))
			write_check(check, out);
	fputs("</table>\n", out);
}

void validation_write_page(const json_t *validation, const json_t *status, FILE *out)
{
	const json_t *list = json_object_get(validation, "checks"), *kind;
	size_t i;

	fputs("<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n"
	      "<meta name=\"viewport\" content=\"width=device-width\">\n<title>", out);
	write_text(field_text(json_object_get(status, "cluster"), "name"), out);
	fprintf(out, ": validation</title>\n<style>\n%s</style></head><body>\n", style);
	write_head(validation, status, out);
	write_summary(validation, out);
	json_array_foreach(json_object_get(validation, "kinds"), i, kind)
		write_kind(list, json_string_value(kind), out);
	fputs("</body></html>\n", out);
}
