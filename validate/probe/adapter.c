/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adapters: cards of networks and of storage, by the drivers that they have. */
#include "validate/probe/probe.h"

#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "validate/probe/files.h"

/* Its firmware version by the kernel's interface of ethtool; "" if that is nothing. */
static void read_firmware(int fd, const char *card, struct ethtool_drvinfo *info)
{
	struct ifreq request = { 0 };

	*info = (struct ethtool_drvinfo){ .cmd = ETHTOOL_GDRVINFO };
	snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", card);
	request.ifr_data = (void *)info;
	if (fd < 0 || ioctl(fd, SIOCETHTOOL, &request) < 0)
		info->fw_version[0] = '\0';
	info->fw_version[sizeof(info->fw_version) - 1] = '\0';
}

static unsigned count_queues(const char *root, const char *card)
{
	_cleanup_(freep) char *path = mem_printf("sys/class/net/%s/queues", card);
	DIR *dir = file_dir(root, path);
	unsigned n = 0;

	while (file_next(dir, "rx-"))
		n++;
	if (dir)
		closedir(dir);
	return n;
}

/* "ixgbe 8086:1528": two cards with one driver may still have nothing in common. */
static char *model_of(const char *root, const char *card, const char *driver)
{
	_cleanup_(freep) char *maker_path = mem_printf("sys/class/net/%s/device/vendor", card);
	_cleanup_(freep) char *model_path = mem_printf("sys/class/net/%s/device/device", card);
	_cleanup_(freep) char *maker = file_text(root, maker_path);
	_cleanup_(freep) char *model = file_text(root, model_path);

	if (!maker || !model || strncmp(maker, "0x", 2) != 0 || strncmp(model, "0x", 2) != 0)
		return mem_strdup(driver);
	return mem_printf("%s %s:%s", driver, maker + 2, model + 2);
}

/* Cards with a device below them; what is made of software has none. */
static void find_cards(const char *root, struct findings *findings)
{
	DIR *dir = file_dir(root, "sys/class/net");
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	const char *card;

	while ((card = file_next(dir, ""))) {
		_cleanup_(freep) char *path = mem_printf("sys/class/net/%s/device/driver", card);
		_cleanup_(freep) char *driver = file_link(root, path), *model = NULL;
		struct ethtool_drvinfo info;

		if (!driver)
			continue;
		model = model_of(root, card, driver);
		read_firmware(fd, card, &info);
		if (info.fw_version[0] && strcmp(info.fw_version, "N/A") != 0)
			findings_add(findings, "adapter", model, "%s", info.fw_version);
		findings_add(findings, "queues", model, "%u", count_queues(root, card));
	}
	if (dir)
		closedir(dir);
	if (fd >= 0)
		close(fd);
}

/* Host bus adapters of Fibre Channel: "QLE2692 FW:v9.08.02 DVR:v10.02". */
static void find_fibre(const char *root, struct findings *findings)
{
	DIR *dir = file_dir(root, "sys/class/fc_host");
	const char *host;

	while ((host = file_next(dir, "host"))) {
		_cleanup_(freep) char *path = mem_printf("sys/class/fc_host/%s/symbolic_name",
							 host);
		_cleanup_(freep) char *text = file_text(root, path);
		size_t model = text ? strcspn(text, " ") : 0;

		if (model && text[model]) {
			text[model] = '\0';
			findings_add(findings, "adapter", text, "%s", text + model + 1);
		}
	}
	if (dir)
		closedir(dir);
}

bool probe_is_several(const char *root, const char *card, unsigned depth)
{
	_cleanup_(freep) char *path = mem_printf("sys/class/net/%s", card);
	_cleanup_(freep) char *bridge = mem_printf("%s/bridge", path);
	DIR *dir = file_dir(root, path);
	bool is_several = false;
	const char *name;
	unsigned n = 0;

	while (!is_several && depth && (name = file_next(dir, "lower_"))) {
		n++;
		is_several = probe_is_several(root, name + strlen("lower_"), depth - 1);
	}
	if (dir)
		closedir(dir);
	/* The ports of a bridge lead to different places. */
	return is_several || (n > 1 && !file_exists(root, bridge));
}

/* /proc/net/vlan/config: "vlan7 | 7 | bond0". */
static unsigned vlan_of(const char *root, const char *card)
{
	_cleanup_(freep) char *text = file_text(root, "proc/net/vlan/config");

	for (const char *line = text; line && *line; line += strcspn(line, "\n")) {
		char name[IF_NAMESIZE];
		unsigned vlan;

		line += *line == '\n';
		if (sscanf(line, "%15s | %u", name, &vlan) == 2 && strcmp(name, card) == 0)
			return vlan;
	}
	return 0;
}

/* By the port that is a VLAN; guests' ports are none. */
static void find_bridge(const char *root, const char *bridge, struct findings *findings)
{
	_cleanup_(freep) char *path = mem_printf("sys/class/net/%s", bridge);
	_cleanup_(freep) char *mtu_path = mem_printf("%s/mtu", path);
	_cleanup_(freep) char *mtu = file_text(root, mtu_path);
	DIR *dir = file_dir(root, path);
	unsigned vlan = 0;
	const char *port;

	while (!vlan && (port = file_next(dir, "lower_")))
		vlan = vlan_of(root, port + strlen("lower_"));
	if (dir)
		closedir(dir);
	if (mtu && vlan)
		findings_add(findings, "bridge", bridge, "MTU %s, VLAN %u", mtu, vlan);
	else if (mtu)
		findings_add(findings, "bridge", bridge, "MTU %s, no VLAN", mtu);
}

void probe_bridges(const struct probe_place *place, struct findings *findings)
{
	DIR *dir = file_dir(place->root, "sys/class/net");
	const char *name;

	while ((name = file_next(dir, ""))) {
		_cleanup_(freep) char *path = mem_printf("sys/class/net/%s/bridge", name);

		if (file_exists(place->root, path))
			find_bridge(place->root, name, findings);
	}
	if (dir)
		closedir(dir);
}

void probe_adapters(const struct probe_place *place, struct findings *findings)
{
	find_cards(place->root, findings);
	find_fibre(place->root, findings);
}
