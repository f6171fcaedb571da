/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Commands about volumes on their way into the log: their keys, and the password for CHAP. */
#include "clusterd/control/command/private.h"

#include <string.h>
#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/secrets.h"
#include "csv/iscsi_target.h"
#include "messages/volume.h"

/* The field for the secret, and its volume; NULL: the command has no such field. */
static ProtobufCBinaryData *volume_secret_field(const Wire__Command *command,
						const char **ret_volume)
{
	Wire__Volume *volume;

	if (command->body_case == WIRE__COMMAND__BODY_VOLUME_SET) {
		*ret_volume = command->volume_set->name;
		return &command->volume_set->secret;
	}
	volume = command->body_case == WIRE__COMMAND__BODY_VOLUME_ADD ? command->volume_add->volume
								      : NULL;
	if (!volume || !volume->iscsi)
		return NULL;
	*ret_volume = volume->name;
	return &volume->iscsi->secret;
}

/* "password=…", one line, for the caller to wipe; NULL: it is something else. */
static char *password_of(const char *secret)
{
	static const char key[] = "password=";
	size_t len;

	if (!secret || strncmp(secret, key, strlen(key)) != 0)
		return NULL;
	secret += strlen(key);
	len = strcspn(secret, "\n");
	return len && secret[len + (secret[len] == '\n')] == '\0' ? mem_strndup(secret, len) : NULL;
}

int command_volume_secret(struct command_builder *builder)
{
	char name[SEAL_NAME_SIZE], *password;
	const char *volume = NULL;
	ProtobufCBinaryData *place = volume_secret_field(builder->command, &volume);
	int error;

	/* The log has no secrets in clear. */
	if (place && place->len)
		return REFUSE(builder, "invalid", MSG_VOLUME_SECRET_BESIDE);
	if (!command_given(builder, "secret"))
		return 0;
	if (!place)
		return REFUSE(builder, "invalid", MSG_VOLUME_SECRET_WITHOUT_ISCSI);
	password = password_of(command_text(builder, "secret"));
	if (!password)
		return REFUSE(builder, "invalid", MSG_VOLUME_SECRET_SYNTAX);
	secrets_name_volume(volume, name);
	error = iscsi_target_secret_ok(password)
			? command_seal(builder, name, password, place)
			: REFUSE(builder, "invalid", MSG_VOLUME_SECRET_CHARACTERS,
				 ISCSI_SECRET_MAX);
	explicit_bzero(password, strlen(password));
	free(password);
	return error;
}

int command_check_volume_keys(struct command_builder *builder, const Wire__VolumeSet *set)
{
	int error = 0;

	for (size_t i = 0; !error && i < set->n_changes; i++)
		if (strcmp(set->changes[i]->key, "portals") == 0)
			error = command_need_feature(builder, FEATURE_PORTALS);
		else if (strcmp(set->changes[i]->key, "extend") == 0)
			error = command_need_feature(builder, FEATURE_LVM_GROWTH);
		else if (strcmp(set->changes[i]->key, "witness") == 0)
			error = command_need_feature(builder, FEATURE_DISK_WITNESS);
		else if (strcmp(set->changes[i]->key, "on_loss") == 0)
			error = command_need_feature(builder, FEATURE_STRANDED);
		else if (strcmp(set->changes[i]->key, "mark") == 0)
			error = command_need_feature(builder, FEATURE_VOLUME_MARKS);
	return error;
}
