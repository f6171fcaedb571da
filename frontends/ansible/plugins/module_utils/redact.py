# SPDX-License-Identifier: GPL-2.0-or-later
"""Hides the secrets of a definition, because results and diffs end up in logs. lib/domain/redact.c has the same list."""
from __future__ import annotations

from xml.dom import minidom

from .cluster import Record

HIDDEN = "HIDDEN-BY-CLUSTERD"
ATTRIBUTES = ("passwd", "query")
ELEMENTS = ("cookies", "cmdline", "oemStrings", "initarg", "initenv", "bootloader_args", "commandline", "override")


def is_secret(element: minidom.Element) -> bool:
    if element.localName == "entry":
        return element.parentNode.nodeName == "sysinfo" or any("://" in (text.nodeValue or "") for text in element.childNodes)
    return element.localName in ELEMENTS


def without_secrets(xml: str) -> str:
    document = minidom.parseString(xml)
    has_any = False
    for element in document.getElementsByTagName("*"):
        for name in filter(element.hasAttribute, ATTRIBUTES):
            element.setAttribute(name, HIDDEN)
            has_any = True
        if is_secret(element):
            element.childNodes[:] = [document.createTextNode(HIDDEN)]
            has_any = True
    return document.documentElement.toxml() + "\n" if has_any else xml


def spec_without_secrets(spec: Record) -> Record:
    """Hides in a task's own spec what the cluster hides in its answers."""
    cloud_init = spec.get("cloud_init")
    if not isinstance(cloud_init, dict):
        return spec
    return {**spec, "cloud_init": {**cloud_init, **{key: HIDDEN for key in ("user_data", "network_config") if cloud_init.get(key)}}}


def vm_without_secrets(vm: Record) -> Record:
    return {**vm, "xml": without_secrets(vm["xml"])} if vm and vm.get("xml") else vm
