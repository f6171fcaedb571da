/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * While the cluster's keys are replaced, a node has two secret keys. It encrypts with the one that
 * clusterd.conf names. It also decrypts with the one beside it, which is first the new key and then
 * the old one.
 */
#ifndef FILE_SECRET_KEY_H
#define FILE_SECRET_KEY_H

#define SECRET_KEY_OTHER_ENDING ".other"

#endif
