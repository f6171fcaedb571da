/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/clone/yaml_blanks.h"

#include <stdbool.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"

/* Spaces of Unicode, as web pages and word processors have them; NULL: none is there. */
static const char *foreign_space_at(const char *at)
{
	static const char *const others[] = { "\u2002", "\u2003", "\u2007", "\u2009",
					      "\u200b", "\u202f", "\u3000" };

	if (strncmp(at, "\u00a0", strlen("\u00a0")) == 0)
		return "a no-break space";
	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		if (strncmp(at, others[i], strlen(others[i])) == 0)
			return "a special Unicode space";
	return NULL;
}

/* Comments and quoted texts may have any character. Cuts a comment off. */
static const char *flaw_of_line(char *line, char *quote)
{
	for (char *at = line; *at; at++) {
		bool begins = at == line || strchr(" [{,", at[-1]);

		if (*quote == '"' && *at == '\\' && at[1])
			at++;
		else if (*quote == '\'' && *at == '\'' && at[1] == '\'')
			at++;
		else if (*quote)
			*quote = *at == *quote ? '\0' : *quote;
		else if (begins && (*at == '"' || *at == '\''))
			*quote = *at;
		else if (*at == '#' && (at == line || at[-1] == ' '))
			*at = at[1] = '\0';
		else if (*at == '\t')
			return "a tab";
		else if ((at == line || strchr(" :-", at[-1])) && foreign_space_at(at))
			return foreign_space_at(at);
	}
	return NULL;
}

/* "content: |", "- >-": the lines that are indented below it are text, such as a Makefile. */
static bool begins_block(const char *line)
{
	size_t len = strlen(line);

	while (len && strchr(" +-123456789", line[len - 1]))
		len--;
	return len && strchr("|>", line[len - 1]) && (len == 1 || line[len - 2] == ' ');
}

const char *yaml_blanks_flaw(const char *text, unsigned *ret_line)
{
	size_t header_indent = 0, block_indent = 0;
	bool in_block = false;
	char quote = '\0';

	for (unsigned number = 1; *text; number++) {
		size_t len = strcspn(text, "\n"), indent = strspn(text, " ");
		_cleanup_(freep) char *line = mem_strndup(text, strcspn(text, "\r\n"));
		const char *flaw;

		text += len + (text[len] == '\n');
		if (!line[indent])
			continue;
		if (in_block && !block_indent && indent > header_indent)
			block_indent = indent;
		if (in_block && block_indent && indent >= block_indent)
			continue;
		flaw = flaw_of_line(line, &quote);
		if (flaw) {
			*ret_line = number;
			return flaw;
		}
		in_block = !quote && begins_block(line);
		header_indent = indent;
		block_indent = 0;
	}
	return NULL;
}
