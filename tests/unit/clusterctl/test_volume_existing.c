/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests volume add --existing and vm disk grow on a volume without files, against a script. */
#include "base/cleanup.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#define VOLUMES(more)                                                                              \
	{ "{\"do\":\"volumes\"}",                                                                  \
	  { OK("[{\"name\":\"fast\",\"driver\":\"lvm\",\"wwid\":\"naa.6001\","                     \
	       "\"target\":\"/clusterstorage/fast\"," more "}]") } }
#define DISK(state, mib)                                                                           \
	"{\"id\":3,\"name\":\"db/vda.raw\",\"state\":\"" state "\",\"size_mib\":" mib "}"
#define ONLINE(disks) VOLUMES("\"state\":\"online\",\"disks\":[" disks "]")
#define PART "{\"id\":4,\"state\":\"wanted\",\"extends\":3,\"total_mib\":20}"
#define ACCEPTED { OK("{\"op\":0,\"text\":\"\"}") }
#define SETS(key, value)                                                                           \
	{ "{\"do\":\"command\",\"command\":{\"volume_set\":{\"name\":\"fast\","                    \
	  "\"changes\":[{\"key\":\"" key "\",\"value\":\"" value "\"}]}}}", ACCEPTED }
#define ADD "volume add fast --device naa.6001 --driver lvm --existing"
#define ADDS                                                                                       \
	{ "{\"do\":\"volumes\"}", { OK("[]") } }, { "{\"do\":\"devices\"}", { OK("[]") } },        \
	{ "{\"command\":{\"volume_add\":{\"volume\":{\"format\":\"existing\"}}}}", ACCEPTED }

static void test_opened(void)
{
	static const struct scene scenes[] = {
		{ .line = ADD,
		  .out = "# db\nclusterctl vm add db-2 --stopped --firmware bios --disk "
			 "/clusterstorage/fast/db/vda.raw\n",
		  .err = "fast is online",
		  .script = { ADDS, VOLUMES("\"state\":\"online\",\"unlisted\":true"),
			      ONLINE(DISK("made", "12")), ONLINE(DISK("there", "12")),
			      ONLINE(DISK("there", "12")),
			      { "{\"do\":\"vms\"}", { OK("[{\"name\":\"db\"}]") } },
			      ONLINE(DISK("there", "12")) } },
		{ .line = ADD,
		  .exit = 1,
		  .err = "cannot open fast: it is in use. Fix the problem and repeat",
		  .script = { ADDS, VOLUMES("\"refusal\":\"it is in use\"") } },
		{ .line = ADD " --no-wait",
		  .err = "fast is already in the cluster's records",
		  .script = { VOLUMES("\"format\":\"existing\""), SETS("want", "online") } },
		/* It was the second VM of that name. */
		{ .line = "volume vms fast",
		  .out = "# db@2\nclusterctl vm add db --stopped --firmware bios --disk "
			 "'/clusterstorage/fast/db@2/vda.raw'\n",
		  .err = "definitions are not stored on a volume",
		  .script = { ONLINE("{\"id\":3,\"name\":\"db@2/vda.raw\",\"state\":\"there\"}"),
			      { "{\"do\":\"vms\"}", { OK("[]") } } } },
		/* Its guest booted from SATA. */
		{ .line = "volume vms fast",
		  .out = "# db\nclusterctl vm add db --stopped --firmware bios --bus sata --disk "
			 "/clusterstorage/fast/db/sda.raw\n",
		  .err = "definitions are not stored on a volume",
		  .script = { ONLINE("{\"id\":3,\"name\":\"db/sda.raw\",\"state\":\"there\"}"),
			      { "{\"do\":\"vms\"}", { OK("[]") } } } },
		/* A slow node has yet to activate the disk. */
		{ .line = "volume vms fast",
		  .out = "# db\nclusterctl vm add db --stopped --firmware bios --disk "
			 "/clusterstorage/fast/db/vda.raw\n",
		  .err = "definitions are not stored on a volume",
		  .script = { ONLINE(DISK("made", "12")), { "{\"do\":\"vms\"}", { OK("[]") } } } },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

#define FINDS                                                                                      \
	{ "{\"do\":\"vm-disk-grow\",\"plan\":true}", ACCEPTED },                                   \
	{ "{\"do\":\"vm\"}", { OK("{\"essence\":{\"disks\":[{\"target\":\"vda\",\"source\":"       \
				  "\"/clusterstorage/fast/db/vda.raw\"}]}}") } }
#define TELLS { "{\"do\":\"vm-disk-grow\",\"size_mib\":20,\"plan\":false}", ACCEPTED }

/* The guest hears of the size only when all nodes have it. */
static void test_grown(void)
{
	static const struct scene scenes[] = {
		{ .line = "vm disk grow db vda +5M",
		  .err = "db is changed",
		  .script = { FINDS, ONLINE(DISK("there", "10")), SETS("extend", "db/vda.raw:20"),
			      ONLINE(DISK("there", "10") "," PART), ONLINE(DISK("made", "20")),
			      ONLINE(DISK("there", "20")), TELLS } },
		{ .line = "vm disk grow db vda 20M",
		  .err = "db is changed",
		  .script = { FINDS, ONLINE(DISK("there", "10") "," PART),
			      ONLINE(DISK("there", "20")), TELLS } },
		{ .line = "vm disk grow db vda 20M",
		  .exit = 1,
		  .err = "was aborted in the meantime",
		  .script = { FINDS, ONLINE(DISK("there", "10") "," PART),
			      ONLINE(DISK("there", "10")) } },
		/* Another command adds as much, which must not count for both. */
		{ .line = "vm disk grow db vda +5M",
		  .exit = 1,
		  .err = "it is growing",
		  .script = { FINDS, ONLINE(DISK("there", "10") "," PART),
			      { "{\"do\":\"command\"}", { NO("busy", "it is growing") } } } },
		/* A backup has begun meanwhile. */
		{ .line = "vm disk grow db vda +5M",
		  .exit = 1,
		  .err = "has nevertheless grown to 20 MiB. Do not add to its size again; finish "
			 "with: clusterctl vm disk grow db vda 20M",
		  .script = { FINDS, ONLINE(DISK("there", "10")), SETS("extend", "db/vda.raw:20"),
			      ONLINE(DISK("there", "20")),
			      { "{\"do\":\"vm-disk-grow\"}", { NO("wrong-state", "wait") } } } },
		{ .line = "vm disk grow db vda +5M",
		  .exit = 1,
		  .err = "db/vda.raw may still grow on volume fast",
		  .script = { FINDS, ONLINE(DISK("there", "10")), SETS("extend", "db/vda.raw:20"),
			      { "{\"do\":\"volumes\"}", { NO("not-ready", "wait") } } } },
		{ .line = "vm disk grow db vda 3000T",
		  .exit = 1,
		  .err = "3000T is too large",
		  .script = { FINDS, ONLINE(DISK("there", "10")) } },
		{ .line = "vm disk grow db vda 8M",
		  .exit = 1,
		  .err = "is already 12 MiB and cannot shrink",
		  .script = { FINDS, ONLINE(DISK("there", "10")) } },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

UNIT_MAIN("clusterctl/volume_existing", { "opened", test_opened }, { "grown", test_grown })
