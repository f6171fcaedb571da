/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Converts text from people into UTF-8, which all else here reads. PowerShell writes UTF-16 (virsh
 * dumpxml web1 >web1.xml, over ssh), editors put a mark of the encoding first, and VMware on
 * Windows uses the encoding of the country, which it names: .encoding = "GBK".
 */
#ifndef CLUSTERCTL_CLI_TEXT_ENCODING_H
#define CLUSTERCTL_CLI_TEXT_ENCODING_H

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>

/* Converts the text in place, if needed. Other data stays as it is. */
void text_encoding_text(struct buf *text);

/* Whether the data is plain text, in UTF-8 or a legacy encoding. */
bool text_encoding_is_text(const struct buf *text);

#endif
