# SPDX-License-Identifier: GPL-2.0-or-later
"""The options that all modules share."""


class ModuleDocFragment:
    DOCUMENTATION = """
options:
  endpoints:
    description:
      - Gates of the cluster, such as C(https://n1:16526). The first one that can decide is used.
      - Without them the task must run on a node, and has the role of its user there.
    type: list
    elements: str
  key:
    description: For I(endpoints), a key of C(clusterctl key add). The default is the variable C(CLUSTERD_KEY).
    type: str
  ca_path:
    description: A file with the certificates of the gates or of their authority. The default is what the system trusts.
    type: path
  timeout:
    description: Seconds to wait for each operation.
    type: int
    default: 900
"""
