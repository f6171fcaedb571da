// SPDX-License-Identifier: GPL-2.0-or-later
// Connects Debian's noVNC to `clusterctl vm screen`.
import { spawn } from "../lib/cockpit";

const RETRY_MS = 1000;
const LONGEST_RETRY_MS = 30000;

export interface Rfb extends EventTarget {
  focus(): void;
  disconnect(): void;
  sendKey(keysym: number, code: null, isDown: boolean): void;
  sendCredentials(credentials: { password: string }): void;
}

type RfbClass = new (element: HTMLElement, socket: object) => Rfb;

export interface Connection {
  rfb?: Rfb;
  problem?: string;
}

/** noVNC takes any object with the members of a WebSocket. */
function socketTo(name: string) {
  const socket = {
    binaryType: "arraybuffer",
    protocol: "",
    readyState: "open",
    problem: "",
    onopen: null,
    onerror: null,
    onmessage: null as ((event: { data: Uint8Array }) => void) | null,
    onclose: null as ((event: { code: number }) => void) | null,
    send: (bytes: Uint8Array) => process.send(bytes.slice()),
    close() {
      process.close();
      queueMicrotask(() => end(socket.problem));
    },
  };
  function end(problem: string): void {
    Object.assign(socket, { readyState: "closed", problem });
    socket.onclose?.({ code: 1000 });
  }
  const process = spawn(["clusterctl", "vm", "screen", "--", name], data => socket.onmessage?.({ data }), end);
  return socket;
}

/** Keeps the element connected until the returned function is called. A migration of the VM cuts the connection. */
export function showScreen(element: HTMLElement, name: string, tell: (connection: Connection) => void): () => void {
  let current: Rfb | undefined;
  let isOver = false;

  function connect(Class: RfbClass, delayMs: number): void {
    if (isOver) return;
    let wasConnected = false;
    const socket = socketTo(name);
    const rfb = (current = Object.assign(new Class(element, socket), { scaleViewport: true, background: "black" }));
    rfb.addEventListener("connect", () => {
      wasConnected = true;
      tell({ rfb });
    });
    rfb.addEventListener("credentialsrequired", () => {
      const password = prompt(`VNC password of ${name}`);
      if (password !== null) return rfb.sendCredentials({ password });
      isOver = true;
      rfb.disconnect();
      tell({ problem: "This screen needs its VNC password. Open the console again to enter it." });
    });
    rfb.addEventListener("disconnect", () => {
      current = undefined;
      if (isOver) return;
      const nextMs = wasConnected ? RETRY_MS : Math.min(2 * delayMs, LONGEST_RETRY_MS);
      tell(wasConnected ? {} : { problem: socket.problem || "The connection to the screen was closed." });
      setTimeout(() => connect(Class, nextMs), nextMs);
    });
  }

  import(new URL("novnc/core/rfb.js", document.baseURI).href).then(
    module => connect(module.default, RETRY_MS),
    () => tell({ problem: "Keyboard and mouse need the package novnc on this node. Install it, and log in again." }),
  );
  return () => {
    isOver = true;
    current?.disconnect();
    tell({});
  };
}
