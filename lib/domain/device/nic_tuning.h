/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The queues and the MTU in an <interface> element, for the files of domain/. */
#ifndef DOMAIN_DEVICE_NIC_TUNING_H
#define DOMAIN_DEVICE_NIC_TUNING_H

#include "domain/device/nic.h"
#include "domain/xml_tree.h"

/* 0 stands for one queue, and for no MTU. */
uint32_t nic_tuning_queues(const xmlNode *interface);
uint32_t nic_tuning_mtu(const xmlNode *interface);

/* -EINVAL with a sentence if a card of this model or type cannot have these settings. */
int nic_tuning_check(const xmlNode *interface, const struct nic_settings *settings, char *ret_why,
		     size_t why_size);
void nic_tuning_set(xmlNode *interface, const struct nic_settings *settings);

#endif
