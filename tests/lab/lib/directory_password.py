#!/usr/bin/python3 -IS
# SPDX-License-Identifier: GPL-2.0-or-later
"""directory_password.py USER: prints the password of a user of lib/directory.sh, with the present one-time code.

The directory first forgets the user's last code, so that a case need not wait 30 s between two logins.
"""
import base64
import hmac
import os
import pathlib
import subprocess
import sys
import time

user = sys.argv[1]
subprocess.run([os.environ["lab_dir"] + "/lab", "exec", "vault", "ldapmodify", "-x", "-H", "ldapi:///", "-w", "admin",
                "-D", "cn=admin,dc=example,dc=org"], check=True, text=True, stdout=subprocess.DEVNULL,
               input=f"dn: uid={user},ou=people,dc=example,dc=org\nchangetype: modify\nreplace: oathTOTPLastTimeStep\n")
secret = pathlib.Path(os.environ["DIRECTORY_TOKENS"], user).read_text().split("secret=")[1].strip()
mac = hmac.digest(base64.b32decode(secret), (int(time.time()) // 30).to_bytes(8, "big"), "sha1")
print(f"{user}-pw{int.from_bytes(mac[mac[-1] & 15:][:4], 'big') % 2**31 % 10**6:06}")
