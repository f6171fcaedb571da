/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A point is one backup of one VM: a directory, which its backup.json describes (README.md).
 *
 * All functions of this folder block for as long as the store does. Those with `why` append a
 * sentence for people when they fail. Names, targets and formats of a point that was opened are
 * valid names (base/text.h); settings and texts are UTF-8 without control characters.
 */
#ifndef BACKUP_POINT_H
#define BACKUP_POINT_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "backup/cluster/seal.h"
#include "base/buf.h"
#include "base/cleanup.h"

#define BACKUP_RECORD "backup.json"
#define BACKUP_DEFINITION "definition.xml"
#define BACKUP_NVRAM "nvram"
#define BACKUP_TPM "tpm" /* swtpm's tpm2-00.permall, as agents/vm/device/tpm_copies.h keeps it */
#define BACKUP_SEED "seed.iso" /* of cloud-init */
#define BACKUP_IMAGE_ENDING ".qcow2"

enum {
	BACKUP_FORMAT = 2, /* the highest one that is read */
	BACKUP_NAME_MAX = 128,
	BACKUP_DISKS_MAX = 256,
	BACKUP_SHA256_SIZE = 65, /* in hexadecimal digits, with the zero byte */
	BACKUP_UUID_LEN = 36,
};

/* The values are those of BackupPoint.Kind. */
enum backup_kind { BACKUP_FULL, BACKUP_COMPARED, BACKUP_TRACKED };
const char *backup_kind_name(enum backup_kind kind);

/* For an image with block sums (blocks.h), this has the SHA-256 of these. */
struct backup_sum {
	uint64_t length;
	char sha256[BACKUP_SHA256_SIZE];
};

bool backup_sum_equal(const struct backup_sum *a, const struct backup_sum *b);

/* How the key comes from the passphrase (cluster/seal.h). */
struct backup_encryption {
	char key_id[BACKUP_SHA256_SIZE]; /* the SHA-256 of the key; "" = the point is plain */
	uint8_t salt[SEAL_SALT_BYTES];
	uint32_t rounds;
};

struct backup_file {
	char *name; /* in the point's directory */
	struct backup_sum sum;
	uint64_t checked_ms; /* when it was last compared with its sum … */
	bool is_damaged;     /* … and whether it differed */
	uint64_t checked_blocks; /* how far an unfinished check of block sums has come */
};

struct backup_disk {
	char *target; /* vda; its image is TARGET.qcow2 */
	uint64_t size; /* as the guest sees it */
	char *format; /* of the VM's own image */
	char *parent; /* the point that it is built on; "" = none */
	enum backup_kind kind;
	char *source, *top; /* the VM's frozen image, and the one that the guest went on with */
	uint64_t stamp; /* of the images of a VM at rest: it differs after a write; 0 = none */
	/* The image that is about to replace this one (remove.h); NULL = none. */
	char *next_parent;
	struct backup_sum next_sum;
	/* The point whose data this image is absorbing (absorb.h); NULL = none. */
	char *heir;
	char kept_sha256[BACKUP_SHA256_SIZE]; /* of the clusters that the heir still needs */
};

struct backup_setting {
	char *key, *value; /* as vm set takes them */
};

/* How a point was verified. BY_SCREEN is never ok, and no failure either: a person has to judge. */
#define BACKUP_BY_SUMS "sums"
#define BACKUP_BY_BOOT "boot"
#define BACKUP_BY_SCREEN "screen"

struct backup_verification {
	uint64_t at_ms; /* 0 = there was none */
	bool ok;
	char *how; /* one of BACKUP_BY_… */
	char *text;
};

struct backup_point {
	char *path; /* of its directory, absolute */
	char *name; /* the last part of that */
	/* Only in a catalogue: why it cannot be read; all below is zero then. NULL: it can. */
	char *flaw;

	bool has_block_sums; /* it has format 2 */
	struct backup_encryption encryption;
	char *vm, *uuid;
	uint64_t job, at_ms;
	uint64_t sequence; /* orders a VM's points, whatever the clock said */
	/* The uuid of the cluster that has made it; "" = a version before 0.2.0 has. */
	char cluster[BACKUP_UUID_LEN + 1];
	/* The key of the peer that has sent it, whose job it has; "" = this site has made it. */
	char from[BACKUP_SHA256_SIZE];
	uint64_t arrived_ms; /* from that peer, by the receiver's clock */
	bool frozen;
	bool for_replica; /* neither a schedule nor vm backup now has asked for it */
	bool by_hand;	  /* vm backup now has; versions before 0.2.0 do not note that */
	enum backup_kind kind; /* of the disk that needed most work */
	uint64_t read_bytes;
	struct backup_setting *settings;
	size_t n_settings;
	struct backup_disk *disks;
	size_t n_disks;
	struct backup_file *files; /* all but backup.json */
	size_t n_files;
	struct backup_verification verified;
};

/*
 * Reads the point in that directory. -ENOENT: there is none; -EBADMSG: its record is damaged, or it
 * is a draft; -EPROTONOSUPPORT: a later version has written it.
 */
int backup_point_open(const char *path, struct backup_point **ret, struct buf *why);
/* The same for a draft, too. */
int backup_point_read(const char *path, struct backup_point **ret, struct buf *why);
void backup_point_free(struct backup_point *point);
DEFINE_CLEANUP(struct backup_point *, backup_point_free);

/* NULL: it has none of that name. */
const char *backup_point_setting(const struct backup_point *point, const char *key);
struct backup_disk *backup_point_disk(const struct backup_point *point, const char *target);
struct backup_file *backup_point_file(const struct backup_point *point, const char *name);
struct backup_file *backup_point_image(const struct backup_point *point, const char *target);
/* For the caller to free. */
char *backup_point_image_path(const struct backup_point *point, const char *target);
/*
 * Whether a peer has sent it, or another cluster than the one with that uuid has written it to the
 * same store. Its job is then none of this cluster's, and this cluster's retention leaves it alone.
 */
bool backup_point_is_foreign(const struct backup_point *point, const char *cluster);
bool backup_point_is_encrypted(const struct backup_point *point);
/* Whether both are plain, or have one key. Only then can one be built on the other. */
bool backup_encryption_equal(const struct backup_encryption *a, const struct backup_encryption *b);
/* The size of a disk's image, which for an encrypted disk is larger than the disk. */
uint64_t backup_point_image_size(const struct backup_point *point, const struct backup_disk *disk);
/* The disk of which that file is the image; NULL: it is another file. */
struct backup_disk *backup_point_disk_of(const struct backup_point *point,
					 const struct backup_file *file);
/* Whether a schedule has made it, or may have. */
bool backup_point_may_be_scheduled(const struct backup_point *point);
/* Whether it lacks a disk that the guest wrote. Versions before 0.2.0 do not note that. */
bool backup_point_is_partial(const struct backup_point *point);
/* The length of its own files. */
uint64_t backup_point_bytes(const struct backup_point *point);

/* Replaces its backup.json at one stroke. */
int backup_point_save(const struct backup_point *point, struct buf *why);
/* Records a verification in the store, not in *point. The caller has the lock (store.h). */
int backup_point_record(const struct backup_point *point, const char *how, bool ok,
			const char *text, uint64_t at_ms, struct buf *why);

/* The content of its backup.json; NULL: a text is not UTF-8. */
json_t *backup_point_json(const struct backup_point *point);
/* A point without path and name, of such content. No file is looked at. -EBADMSG */
int backup_point_parse(json_t *record, struct backup_point **ret);

bool backup_valid_uuid(const char *text);
bool backup_valid_sha256(const char *text);
/* A copy without control characters, for the caller to free. */
char *backup_text_harmless(const char *text);

#endif
