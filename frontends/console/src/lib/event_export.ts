// SPDX-License-Identifier: GPL-2.0-or-later
// Events as files. The CSV is the same as that of clusterctl, whose lib/api/event_export.c explains it.
import type { ClusterEvent } from "../api/activity";

const NOT_RECORDED = "(not recorded)";
const HEAD = "\uFEFFid,time,severity,subject,user,event,object,key,before,after\r\n";

const cell = (text = "") => `"${text.replace(/(?<=(?:^|[;\t\r\n])[ "]*)[=+\-@]/g, "'$&").replaceAll('"', '""')}"`;
const timeOf = (ms: number) => (ms ? new Date(ms).toISOString().replace(/\.\d+/, "") : "");

function rowsOf({ id, time_ms: ms, severity, subject, who, text, changes }: ClusterEvent): string[] {
  const start = [id, timeOf(ms), ...[severity, subject, who, text].map(one => cell(one))];
  const ends = changes.map(({ object, key, before, after, hidden }) =>
    hidden ? [object, key, NOT_RECORDED, NOT_RECORDED] : [object, key, before, after],
  );
  return (ends.length ? ends : [["", "", "", ""]]).map(end => `${[...start, ...end.map(one => cell(one))].join()}\r\n`);
}

export const eventsCsv = (events: ClusterEvent[]): string => HEAD + events.flatMap(rowsOf).join("");

/** The link is put into Cockpit's own document, because a frame may not navigate to a blob. */
export function saveText(name: string, type: string, text: string): void {
  const link = (window.top ?? window).document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60000);
}
