// SPDX-License-Identifier: GPL-2.0-or-later
// Sends the browser to another node when the one that serves the page has died.
import type { BriefNode } from "../api/cluster";
import { pageAt, serverAnswers } from "./cockpit";
import { model } from "./model";

const PING_MS = 2000;
const MISSES = 3;

/** The same view on the other nodes, those with a known address first. */
export function otherPages(): { node: BriefNode; url: string }[] {
  const hasWeb = (node: BriefNode) => /^https?:\/\//.test(node.web);
  const here = model.status?.node.name ?? "";
  const domain = location.hostname.startsWith(`${here}.`) ? location.hostname.slice(here.length) : "";
  const guess = (node: BriefNode) =>
    `${location.protocol}//${node.name}${domain}${location.port && ":"}${location.port}`;
  // Behind a tunnel, the names of the nodes mean nothing to the browser.
  const isTunnel = ["localhost", "127.0.0.1", "[::1]"].includes(location.hostname);
  return model.nodes
    .filter(node => node.name !== here && (hasWeb(node) || (!node.witness && !isTunnel)))
    .sort((a, b) => Number(hasWeb(b)) - Number(hasWeb(a)))
    .map(node => ({ node, url: pageAt(hasWeb(node) ? node.web : guess(node)) }));
}

export async function leaveWhenDead(missed = 0): Promise<void> {
  const misses = !navigator.onLine || (await serverAnswers()) ? 0 : missed + 1;
  const other = misses >= MISSES && otherPages().find(page => page.node.member);
  if (other) (window.top ?? window).location.assign(other.url);
  else setTimeout(() => leaveWhenDead(misses), PING_MS);
}
