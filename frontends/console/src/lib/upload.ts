// SPDX-License-Identifier: GPL-2.0-or-later
// Sends a file of the browser to `clusterctl image upload`. Cockpit 287 has no flow control, so the command acknowledges what it reads.
import type { Ran, Result } from "../api/commands";
import { byLines, spawn } from "./cockpit";

// Cockpit's web server refuses a frame of more than 128 KiB.
const FRAME_BYTES = 64 * 1024;
const READ_BYTES = 1024 * 1024;
const WINDOW_BYTES = 8 * READ_BYTES;

function resultOf(output: string): Result | null {
  try {
    return JSON.parse(output);
  } catch {
    return null;
  }
}

function send(args: string[], file: Blob): Promise<Ran> {
  return new Promise((resolve, reject) => {
    let sent = 0;
    let output = "";
    let sending = Promise.resolve();

    async function fillWindow(received: number): Promise<void> {
      while (sent < Math.min(file.size, received + WINDOW_BYTES)) {
        const piece = new Uint8Array(await file.slice(sent, sent + READ_BYTES).arrayBuffer());
        for (let at = 0; at < piece.length; at += FRAME_BYTES) process.send(piece.slice(at, at + FRAME_BYTES));
        sent += READ_BYTES;
      }
    }

    function giveUp(): void {
      process.close();
      reject(new Error("The browser can no longer read the file. It may have changed: choose it again."));
    }

    const process = spawn(
      ["clusterctl", "--json", ...args, `--size=${file.size}`, "--acknowledge"],
      byLines(line => {
        const received = line.match(/^{"received": ?(\d+)}$/)?.[1];
        if (received) sending = sending.then(() => fillWindow(Number(received))).catch(giveUp);
        else output += line;
      }),
      said => {
        const result = resultOf(output);
        resolve({
          exit: result && !result.error ? 0 : 1,
          result,
          said: said || (result ? "" : "The upload was broken off."),
        });
      },
    );
  });
}

/** Closing the page would end the upload, so the browser asks first. */
export function upload(args: string[], file: Blob): Promise<Ran> {
  const hold = (event: Event) => event.preventDefault();
  window.addEventListener("beforeunload", hold);
  return send(args, file).finally(() => window.removeEventListener("beforeunload", hold));
}
