/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Import: what the ways of vm import have in common: where a guest is to go, which images become
 * its disks there, and its definition.
 *
 * All is looked at first and nothing is written; import_carry_out() then copies, and gives the
 * definition to the cluster when all disks are in their place.
 */
#ifndef CLUSTERCTL_IMPORT_IMPORT_H
#define CLUSTERCTL_IMPORT_IMPORT_H

#include "clusterctl/client/session.h"
#include "clusterctl/import/files.h"
#include "clusterctl/vm/clone/seed.h"
#include "clusterctl/vm/file_type.h"
#include "clusterctl/vm/image_info.h"
#include "domain/foreign_vm.h"
#include "domain/import.h"
#include "domain/template.h"

/* The variables of its firmware and a seed of cloud-init come on top of the disks. */
enum { IMPORT_DISKS_MAX = 64, IMPORT_COPIES_MAX = IMPORT_DISKS_MAX + 2 };

/*
 * Variables belong to a build of the firmware, by their size: those of the 4 MB build, which every
 * distribution has today, do for that of another one; those of the 2 MB build do for no other.
 */
enum { IMPORT_VARIABLES_OF_4M = 528 * 1024 };

/* An image that is to become a file of the VM. */
struct import_copy {
	struct image image;
	const char *format; /* that it gets: raw, qcow2 */
	char *what;	    /* sda */
	char *file;         /* its name there: "sda.raw" */
	char *overlay;      /* a qcow2 image that stands for it while virt-v2v reads it; NULL */
	bool is_device;     /* it is there already, and is written over */
};

struct import {
	struct ctl *ctl;
	const struct cli_call *call;
	json_t *volumes, *nodes; /* as the daemon has them */
	json_t *vms;		 /* the same, once import_ask_vms() was asked */
	json_t *networks;	 /* the same; NULL: no node is new enough to have any */
	struct import_target home;
	const char *name;   /* of the VM */
	const char *volume; /* the path of the one that gets the copies; NULL: none was chosen */
	char *directory;    /* its name there, once import_choose_directory() was asked */
	const char *disk_format; /* the default of a volume that import_choose_volume() chose */
	struct import_copy copies[IMPORT_COPIES_MAX];
	size_t copies_n;
	bool has_place; /* some file of it is to be in a directory of its own on the volume */
	bool joins;	/* which is there already, with disks of it */
	bool has_new_variables; /* the file with those of UEFI is made for it */
	bool has_overlays;	/* its disks are overlays on the images (overlays.h) */
	const char *original;	/* the definition before a warm import gave it its files; or NULL */
	json_t *brought;	/* path: format, of these files; or NULL */
	char *xml;
	char *kept; /* the file in which that is beside the disks until the cluster has it */
	/*
	 * Instead of copying by qemu-img: makes all of the disks in a directory, and a definition.
	 * NULL: there is no need.
	 */
	bool (*convert)(struct import *import, const char *directory, struct ctl_error *ret_error);
	/* The last step in that directory, before it gets its place; NULL: there is none. */
	bool (*finish)(struct import *import, const char *directory, struct ctl_error *ret_error);
	/*
	 * Instead of all copying: brings the disks as files, which are not here before, and may
	 * go on with import_land_and_add(). Returns the exit. NULL: there is no need.
	 */
	int (*bring)(struct import *import);
	void *bring_context;
	struct incoming *incoming; /* has the disks that were brought */
	struct incoming *unpacked; /* has the content of compressed images, and never lands */
	const char *done; /* for "… is not imported" */
	struct seed seed; /* of --cloud-init */
};

/* Reads --cloud-init, and asks the daemon where guests may go. */
bool import_begin(struct import *import, struct ctl *ctl, const struct cli_call *call,
		  struct ctl_error *ret_error);
void import_end(struct import *import);

/* For what no two VMs may have (clusterctl/vm/identity.h). */
bool import_ask_vms(struct import *import, struct ctl_error *ret_error);

/* Chooses the volume of that name; NULL: the only one that there is. */
bool import_choose_volume(struct import *import, const char *name, struct ctl_error *ret_error);
/* Whether the nodes have that bridge; NULL: none is wanted. */
bool import_check_bridge(const struct import *import, const char *bridge,
			 struct ctl_error *ret_error);
/* The names of all that the nodes have for guests, for the caller to free; "" if there is none. */
char *import_bridges(const struct import *import);
/* The page that explains how to make a bridge. */
extern const char import_bridge_page[];
/* Whether a node has KVM for its guests. */
bool import_has_kvm(const struct import *import);
/* Whether all nodes have UEFI firmware for their guests. */
bool import_has_uefi(const struct import *import);
/* Whether the cluster would take the definition, and has no VM of that name. */
bool import_check_definition(const struct import *import, struct ctl_error *ret_error);
bool import_check_name(const struct import *import, struct ctl_error *ret_error);
/* Whether the nodes have the kernel and the machine type that a foreign definition names. */
bool import_can_start(const struct import *import, const struct foreign *foreign,
		      struct ctl_error *ret_error);
/* The value of an option that has but two; *ret NULL if it is not given. */
bool import_word(const struct import *import, const char *option, const char *one,
		 const char *other, const char **ret, struct ctl_error *ret_error);
/* Sets a new machine's size from --memory and that option; else what is 0 gets its default. */
bool import_read_size(const struct import *import, const char *vcpus_option,
		      struct vm_template *spec, struct ctl_error *ret_error);

/* "Web Server (old)" as "Web-Server-old"; "" if nothing of it can stay. The caller frees it. */
char *import_name_like(const char *elsewhere);
/* Whether a VM can be called so here; if not, the error offers a name that is like it. */
bool import_name_fits(const char *name, struct ctl_error *ret_error);
/*
 * --name, or the name that it has elsewhere, or what that becomes here, which is said; the caller
 * frees it. NULL with an error.
 */
char *import_choose_name(const struct import *import, const char *elsewhere,
			 struct ctl_error *ret_error);

/* The same as import_add_copy() for one that lies in an archive. */
bool import_add_part(struct import *import, const char *what, const struct import_files *source,
		     const char *to, struct ctl_error *ret_error);

/*
 * Looks at an image and notes that it is to be copied. what: "vda", the file's name without its
 * end. from: its format, NULL: whatever it is. to: the format that it gets; NULL: qcow2 stays
 * qcow2, all else becomes raw.
 */
bool import_add_copy(struct import *import, const char *what, const char *path, const char *from,
		     const char *to, struct ctl_error *ret_error);
/*
 * The same for an image that may be compressed. A disk that a description names is not, unless the
 * description says so: its guest may have written the mark of a compression.
 */
bool import_add_unpacked(struct import *import, const char *what, const char *path, const char *to,
			 struct ctl_error *ret_error);
/* The same for a disk that bring() makes as that file, which ends in .raw or .qcow2. */
void import_add_brought(struct import *import, const char *what, const char *file);
/* Forgets the last of them again. */
void import_drop_copy(struct import *import);
/* Once name and volume are known: a directory that no other VM uses (vm_directory.h). */
bool import_choose_directory(struct import *import, struct ctl_error *ret_error);
/* The name of that directory; the VM's name if none was chosen. */
const char *import_directory(const struct import *import);
/* Where a file of the VM will be, in a directory made for it; the caller frees it. */
char *import_place(struct import *import, const char *file);
/* A name for a file there that takes the place of no other; the caller frees it. */
char *import_free_file(const struct import *import, const char *stem, const char *end);

/*
 * Gives the definition the seed of --cloud-init, if that is asked for: on the chosen volume, or
 * else on that of its first disk.
 */
bool import_attach_seed(struct import *import, struct ctl_error *ret_error);
/* Whether the volume has room for data that can grow to full, in bytes. */
bool import_check_room(const struct import *import, uint64_t data, uint64_t full,
		       uint64_t free_bytes, struct ctl_error *ret_error);
/* False: the command runs for an owner, and so much data would fill the volume too far. */
bool import_suits_owner(const struct import *import, const char *volume, uint64_t data,
			uint64_t free_bytes, struct ctl_error *ret_error);
/* The same for its copies, by the free space that the volume has now. */
bool import_check_space(const struct import *import, struct ctl_error *ret_error);
/* Makes one copy in that directory, and shows its progress. */
bool import_convert_image(const struct import *import, const struct import_copy *copy,
			  const char *directory, struct ctl_error *ret_error);
/* Makes the copies, the seed and the file `kept`, and puts them in their place: all or none. */
bool import_copy_all(struct import *import, struct ctl_error *ret_error);

/* import_copy_all(), and then the cluster gets the definition. Returns the exit. */
int import_land_and_add(struct import *import);
/* With --print writes the definition, else does it all. Returns the exit. */
int import_carry_out(struct import *import);

/* Whether nodes have reported their facts, and whether one has that "bridge" or "network". */
bool import_knows_nodes(const struct import *import);
bool import_has_network(const struct import *import, const char *kind, const char *name);
/*
 * The bridge of the nodes for a card that was on that network elsewhere: one of the same name, or
 * the only one that there is. NULL: no node has any. False with an error: there are several, or the
 * card had tags ("": none) that a bridge cannot give it: it would be in another LAN.
 */
bool import_find_bridge(const struct import *import, const char *network, const char *trunk,
			const char **ret, struct ctl_error *ret_error);
/* The cluster's network of that name, borrowed; NULL: there is none. */
const json_t *import_net(const struct import *import, const char *name);
/* The bridge of --net, or that of --network; NULL: neither is given. */
const char *import_asked_bridge(const struct import *import);
/* Adds the bridge and the VLAN of settings->net, if that is set. */
struct nic_settings;
bool import_join_net(const struct import *import, struct nic_settings *settings,
		     struct ctl_error *ret_error);
/* Says that a card keeps its VLAN, and whether that bridge can do it. */
void import_say_vlan(const struct import *import, const char *bridge, uint32_t vlan);
/* Cards of these two networks are on one bridge now. */
void import_warn_of_joined(const char *one, const char *other, const char *bridge);
/* Says that its firmware is not here ("": it is), and that the variables of that do not come. */
void import_say_firmware(const char *missing, bool has_variables);
/* Says each line of a text, as a change that was made. */
void import_say_lines(const struct buf *said);

/* What another hypervisor says of the guest, and what that means here. */
struct import_told {
	const struct foreign_vm *described;
	char *name; /* that it has here */
	struct import_files disks[DESCRIBED_DISKS_MAX];
	const char *bridges[DESCRIBED_NICS_MAX]; /* NULL: it has no such card here */
	uint32_t vlans[DESCRIBED_NICS_MAX];	 /* 0: none */
	bool is_windows; /* for disks that are brought, and cannot be looked at */
};

/* Attaches each card to --network, or to the bridge that matches its network here. */
bool import_find_bridges(const struct import *import, struct import_told *told,
			 struct ctl_error *ret_error);

/* The ways of importing. told NULL: there are only images. */
int import_definition(struct import *import, const char *path, const char *xml);
int import_images(struct import *import, const struct import_told *told);
int import_described(struct import *import, enum file_type brought, const char *path,
		     const struct buf *text);
int import_domain(struct import *import);
int import_warm(struct import *import);

#endif
