// SPDX-License-Identifier: GPL-2.0-or-later
// The open dialogs. One that is opened from another, such as an upload or a remedy, leads back to that one.
import type { ReactNode } from "react";
import type { Ran } from "../api/commands";
import { Store } from "../lib/store";
import type { Bound } from "../ui/fields";
import type { Task } from "./task";

export interface Manner<V> {
  title: string;
  verb: string;
  isWide?: boolean;
  /** The dialog closes at once, because the page shows the progress. */
  leaves?: boolean;
  /** The command only begins the work, so its success is "started". */
  begins?: boolean;
  /** The dialog stays open after a success, and shows this. */
  result?(ran: Ran): ReactNode;
  /** The note about a success leads with this warning, and stays. */
  caution?(values: V): string | false;
  /** This follows a success, unless the dialog was closed meanwhile. */
  after?(values: V, ran: Ran): void;
}

export interface Design<V> extends Manner<V> {
  values: V;
  form?(bound: Bound<V>): ReactNode;
  /** Returns the task, or a sentence about what is missing. */
  task(values: V): Task | string;
  /** Returns the values on top of what another user has changed since the dialog was opened. */
  reload?(values: V): Promise<V>;
}

/** A report only shows something. */
export interface Report {
  title: string;
  body(): ReactNode;
}

export const dialogs = new Store<{ id: number; design: Design<unknown> | Report }[]>([]);
let lastId = 0;

export function openDialog<V>(design: Design<V> | Report): void {
  // A double click on a button that loads something first would open its dialog twice.
  if (dialogs.value.at(-1)?.design.title !== design.title) dialogs.set([...dialogs.value, { id: ++lastId, design }]);
}

export const closeDialog = (id: number): void => dialogs.set(dialogs.value.filter(one => one.id !== id));
