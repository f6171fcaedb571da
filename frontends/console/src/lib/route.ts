// SPDX-License-Identifier: GPL-2.0-or-later
// The address of the page: its path names the view, and its query holds the state of the view's tables and graphs.
import { Store, useStore } from "./store";

// Browsers limit how often an address may change, so typing reaches it after a pause.
const WRITE_MS = 250;

export const route = new Store<string[]>([]);
const query = new Store(new URLSearchParams());
let written = "";
let timer = 0;

export const path = (...parts: string[]): string => `#/${parts.map(encodeURIComponent).join("/")}`;
export const vmSearchPath = (text: string): string => `${path("vms")}?q=${encodeURIComponent(text)}`;

export function go(hash: string): void {
  location.hash = hash;
}

function partsOf(text: string): string[] {
  try {
    return text.split("/").slice(1).map(decodeURIComponent);
  } catch {
    return [];
  }
}

function read(): void {
  if (written && location.hash === written) return;
  const [text, parameters] = location.hash.split(/\?(.*)/);
  written = "";
  clearTimeout(timer);
  query.set(new URLSearchParams(parameters));
  if (path(...partsOf(text)) !== path(...route.value)) route.set(partsOf(text));
}

export function followAddress(): void {
  window.addEventListener("hashchange", read);
  read();
}

function setParameter(name: string, value: string): void {
  const next = new URLSearchParams(query.value);
  if (value) next.set(name, value);
  else next.delete(name);
  query.set(next);
  clearTimeout(timer);
  const before = location.hash;
  timer = setTimeout(() => {
    if (location.hash !== before) return;
    written = [path(...route.value), String(next).replaceAll("+", "%20")].filter(Boolean).join("?");
    // Unlike replaceState(), this reaches the address bar through Cockpit's shell.
    location.replace(written);
  }, WRITE_MS);
}

/** A state that lives in the address. It is "" by default. */
export const useParameter = (name: string): [string, (value: string) => void] => [
  useStore(query).get(name) ?? "",
  value => setParameter(name, value),
];
