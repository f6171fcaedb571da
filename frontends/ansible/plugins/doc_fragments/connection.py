# SPDX-License-Identifier: GPL-2.0-or-later
"""The options that all modules share."""


class ModuleDocFragment:
    DOCUMENTATION = """
options:
  endpoints:
    description:
      - The cluster's HTTPS endpoints (clusterd-gate), such as C(https://n1:16526). The first usable one is chosen.
      - Without them the task must run on a node, and has the role of its user there.
    type: list
    elements: str
  key:
    description: The key for I(endpoints), from C(clusterctl key add). Defaults to the environment variable C(CLUSTERD_KEY).
    type: str
  ca_path:
    description: A file with the certificates of the endpoints or of their CA. The default is the system's trust store.
    type: path
  timeout:
    description: Seconds to wait for each operation.
    type: int
    default: 900
"""
