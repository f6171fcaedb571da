# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A GnuPG home below $work with the key $key, for tools/repository. To be sourced after servers.sh.

tools=${here:?}/../../tools
export GNUPGHOME=${work:?}/gnupg
mkdir -m 700 "$GNUPGHOME"
# A test never opens a dialog, and no passphrase is remembered from one step to the next.
printf '%s\n' 'pinentry-program /bin/false' 'max-cache-ttl 0' 'default-cache-ttl 0' 's2k-count 65536' >"$GNUPGHOME/gpg-agent.conf"
trap 'gpgconf --kill gpg-agent; end' EXIT

new_key() { # ADDRESS ALGORITHM [OPTION OF gpg...]
	said=$(gpg --batch --pinentry-mode loopback --passphrase '' "${@:3}" --quick-generate-key "$1" "$2" sign 1y 2>&1) ||
		fail "gpg did not create a key for $1"
	said=
}
key=packages@example.org
new_key $key ed25519

repository=$work/debs/repository
url=http://127.0.0.1:8080
try_publish() { "$tools/repository" --key $key --url $url "$repository" "$@"; }
publish() {
	# shellcheck disable=SC2034 # for fail
	said=$(try_publish "$@" 2>&1) || fail "tools/repository $* exited with $?"
}
