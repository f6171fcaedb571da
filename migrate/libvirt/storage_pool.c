/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/storage_pool.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <libvirt/virterror.h>
#include <libxml/parser.h>
#include <libxml/xpath.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/connection.h"

/* The folder of a pool's files or devices; NULL: it has none. */
static char *folder_of(virStoragePoolPtr pool)
{
	_cleanup_(freep) char *xml = virStoragePoolGetXMLDesc(pool, 0);
	xmlDoc *doc = xml ? xmlReadMemory(xml, (int)strlen(xml), NULL, NULL,
					  XML_PARSE_NONET | XML_PARSE_NOERROR |
						  XML_PARSE_NOWARNING)
			  : NULL;
	xmlXPathContext *context = doc ? xmlXPathNewContext(doc) : NULL;
	xmlXPathObject *found =
		context ? xmlXPathEval(BAD_CAST "string(/pool/target/path)", context) : NULL;
	char *folder = found && found->stringval && found->stringval[0]
		? mem_strdup((const char *)found->stringval)
		: NULL;

	xmlXPathFreeObject(found);
	xmlXPathFreeContext(context);
	xmlFreeDoc(doc);
	return folder;
}

static bool is_in_folder(virStoragePoolPtr pool, const char *name)
{
	_cleanup_(freep) char *folder = strchr(name, '/') ? NULL : folder_of(pool);
	_cleanup_(freep) char *path = folder ? mem_printf("%s/%s", folder, name) : NULL;

	return path && access(path, F_OK) == 0;
}

/*
 * Another node may have made it since libvirt looked into the pool. It is told to look again only
 * if there is something: when that fails, it stops the pool, and so logs out of a target of iSCSI.
 */
static virStorageVolPtr volume_in(virStoragePoolPtr pool, const char *name)
{
	virStorageVolPtr volume = virStorageVolLookupByName(pool, name);

	if (volume || connection_error_code() != VIR_ERR_NO_STORAGE_VOL)
		return volume;
	if (is_in_folder(pool, name))
		virStoragePoolRefresh(pool, 0);
	/* Also for its error, of which nothing is left. */
	return virStorageVolLookupByName(pool, name);
}

char *storage_pool_path(virConnectPtr conn, const char *name, bool *ret_unknown)
{
	const char *slash = strchr(name, '/');
	_cleanup_(freep) char *in = slash ? mem_strndup(name, (size_t)(slash - name)) : NULL;
	virStoragePoolPtr pool = conn && in ? virStoragePoolLookupByName(conn, in) : NULL;
	virStorageVolPtr volume = pool ? volume_in(pool, slash + 1) : NULL;
	char *path = volume ? virStorageVolGetPath(volume) : NULL;
	int error = conn && in && !path ? connection_error_code() : VIR_ERR_OK;

	/* libvirt starts no guest from an inactive pool, either. */
	*ret_unknown = error == VIR_ERR_NO_STORAGE_POOL || error == VIR_ERR_NO_STORAGE_VOL ||
		       error == VIR_ERR_OPERATION_INVALID;
	if (volume)
		virStorageVolFree(volume);
	if (pool)
		virStoragePoolFree(pool);
	return path;
}
