/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_SCREEN_H
#define DOMAIN_SCREEN_H

/* The VNC screens of a definition, and who can reach them. */

#include <stdbool.h>

#include <libxml/tree.h>

/*
 * A screen without a password gets no port, because each local account would have its keyboard;
 * libvirt still hands it over as a descriptor. A fixed port, or an address in a network, was chosen
 * on purpose and stays.
 */
void screen_close_ports(xmlNode *domain);
/* Whether a port without a password is left after that. */
bool domain_has_open_screen(const char *xml);
/* The position of the first VNC screen among all; -1: there is none. */
int domain_find_vnc(const char *xml);

#endif
