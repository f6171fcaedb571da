// SPDX-License-Identifier: GPL-2.0-or-later
// Cockpit's menu needs channels that a confined user lacks, so each address leads to the cluster's page alone.
location.replace(new URL(`../../@localhost/clusterd/index.html${location.hash}`, document.baseURI));
