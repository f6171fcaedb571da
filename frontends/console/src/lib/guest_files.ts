// SPDX-License-Identifier: GPL-2.0-or-later
// The files in a restore point. The node keeps the point open, and the page fetches a download piece by piece.
import type { GuestFile } from "../api/storage";
import { ask, run } from "./daemon";
import { bytes } from "./words";

/** The browser holds a download until it is whole, so that it never saves a part of one. */
const DOWNLOAD_BYTES = 2 ** 31;
const SAVE_MS = 60000;

export interface Visit {
  id: string;
  damaged: boolean;
}

export interface Folder {
  complete: boolean;
  files: GuestFile[];
}

export async function openVisit(vm: string, point: string, filesystem: string, passphrase: string): Promise<Visit> {
  const options = [...(filesystem ? [`--filesystem=${filesystem}`] : []), ...(passphrase ? ["--secret-stdin"] : [])];
  const { result, said } = await run(
    ["__files-open", ...options, "--", vm, point],
    passphrase ? `passphrase=${passphrase}\n` : undefined,
  );
  if (!result || result.error) throw new Error(result?.error?.text ?? (said || "The command gave no answer."));
  return result as unknown as Visit;
}

const request = <T>({ id }: Visit, verb: string, ...options: string[]) =>
  ask<T>(["__files-ask", ...options, "--", id, verb]);

/** The node also ends a visit by itself, so a failure does no harm. */
export const closeVisit = (visit: Visit): Promise<unknown> => request(visit, "close").catch(() => null);

export const listFolder = (visit: Visit, path: string): Promise<Folder> => request(visit, "list", `--path=${path}`);

function decoded(base64: string): Blob {
  const text = atob(base64);
  const data = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) data[i] = text.charCodeAt(i);
  return new Blob([data]);
}

function save(pieces: Blob[], name: string): void {
  const link = document.createElement("a");
  // With this type, the browser never shows a guest's file as a page of Cockpit.
  link.href = URL.createObjectURL(new Blob(pieces, { type: "application/octet-stream" }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), SAVE_MS);
}

/** Saves a file, or a folder as a tar archive. It stops without saving when `goesOn` returns false. */
export async function download(visit: Visit, file: GuestFile, goesOn: (bytes: number) => boolean): Promise<void> {
  const pieces = [];
  for (let offset = 0; goesOn(offset);) {
    if (Math.max(offset, file.bytes) > DOWNLOAD_BYTES)
      throw new Error(
        `${file.name} is larger than this page's limit of ${bytes(DOWNLOAD_BYTES)}. Copy it with clusterctl vm backup mount.`,
      );
    const { base64, last } = await request<{ base64: string; last: boolean }>(
      visit,
      "read",
      `--path=${file.path}`,
      `--offset=${offset}`,
    );
    const piece = decoded(base64);
    pieces.push(piece);
    offset += piece.size;
    if (last && goesOn(offset)) return save(pieces, file.kind === "folder" ? `${file.name}.tar` : file.name);
  }
}
