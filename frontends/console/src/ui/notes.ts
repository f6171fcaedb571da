// SPDX-License-Identifier: GPL-2.0-or-later
// The results of this browser's own commands, which the task bar shows.
import type { ReactNode } from "react";
import { Store } from "../lib/store";
import type { Tone } from "./parts";

const NOTE_MS = 8000;

interface Note {
  id: number;
  tone: Tone;
  title: string;
  body: ReactNode;
}

export const notes = new Store<Note[]>([]);
let lastId = 0;

export const dismiss = (id: number): void => notes.set(notes.value.filter(one => one.id !== id));

function fade(id: number): void {
  setTimeout(() => (document.querySelector(".notes:hover, .notes:focus-within") ? fade(id) : dismiss(id)), NOTE_MS);
}

/** Adds or replaces a note. Failures and warnings stay until they are dismissed. */
export function note(tone: Tone, title: string, body: ReactNode = null, id = ++lastId): number {
  notes.set([{ id, tone, title, body }, ...notes.value.filter(one => one.id !== id)]);
  if (tone === "good" || tone === "idle") fade(id);
  return id;
}

export async function copy(what: string, text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    note("good", `The ${what} was copied to the clipboard`);
  } catch {
    note("warn", `The browser denied access to the clipboard. Copy the ${what} from here:`, text);
  }
}
