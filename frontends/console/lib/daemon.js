// SPDX-License-Identifier: GPL-2.0-or-later
// The way to clusterd, through `clusterctl relay`. No other file knows Cockpit.

/**
 * Runs clusterctl as the user who logged in. It never asks for Cockpit's administrative access: the events would name root.
 * @param {string[]} args
 * @param {(bytes: Uint8Array) => void} onData
 * @param {(problem: string) => void} onEnd not called after close()
 */
export function spawn(args, onData, onEnd) {
  const channel = cockpit.channel({ payload: "stream", spawn: ["clusterctl", ...args], binary: true, err: "message" });
  let closed = false;
  channel.addEventListener("message", (_, bytes) => onData(bytes));
  channel.addEventListener("close", (_, end) => {
    if (!closed) onEnd(end.problem === "not-found" ? "clusterctl is not installed here" : end.message?.trim() || end.problem || "");
    closed = true;
  });
  return {
    send(data) {
      if (!closed) channel.send(typeof data === "string" ? new TextEncoder().encode(data) : data);
    },
    close() {
      closed = true;
      channel.close("terminated");
    },
  };
}

const REQUEST_KIB = 64;

class Relay {
  #waiting = new Map();
  #lastId = 0;
  /** @type {ReturnType<typeof spawn> | null} */
  #process = null;

  #start() {
    const decoder = new TextDecoder();
    let rest = "";
    return spawn(["relay"], bytes => {
      const lines = (rest + decoder.decode(bytes, { stream: true })).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) this.#receive(JSON.parse(line));
    }, problem => {
      this.#process = null;
      for (const id of this.#waiting.keys()) this.#receive({ id, last: true, error: { text: problem || "the connection was closed" } });
    });
  }

  #receive(record) {
    const request = this.#waiting.get(record.id);
    if (!request) return;
    if (record.last) this.#waiting.delete(record.id);
    if (!record.ok) return request.reject(new Error(record.error.text));
    request.onData(record.data);
    if (record.last) request.resolve();
  }

  stream(request, onData) {
    return new Promise((resolve, reject) => {
      const line = new TextEncoder().encode(JSON.stringify({ ...request, id: ++this.#lastId }) + "\n");
      // The relay refuses a longer one without reading its id, so that answer would never be found.
      if (line.length > REQUEST_KIB * 1024)
        throw new Error(`A request is limited to ${REQUEST_KIB} KiB: select fewer VMs, or enter less text.`);
      this.#process ??= this.#start();
      this.#waiting.set(this.#lastId, { onData, resolve, reject });
      this.#process.send(line);
    });
  }

  async ask(request) {
    const parts = [];
    await this.stream(request, data => parts.push(data));
    if (request.do === "dumpxml") return { ...parts[0], xml: parts.map(part => part.xml).join("") };
    return Array.isArray(parts[0]) ? parts.flat() : parts[0];
  }

  close() {
    this.#process?.close();
  }
}

export const relay = new Relay();

/**
 * A command can take hours, and a relay has only eight places. So each command gets a relay of its own.
 * @param {string[]} args
 * @param {string} [input]
 * @returns {Promise<Ran>}
 */
export function run(args, input) {
  const own = new Relay();
  return own.ask({ do: "run", args, input }).finally(() => own.close());
}

export const isHidden = () => document.hidden || cockpit.hidden;

export const serverAnswers = () =>
  fetch("../../../ping", { cache: "no-store", signal: AbortSignal.timeout(2000) }).then(answer => answer.status < 500, () => false);

/** The address of the present view on the server at `base`. */
export const pageAt = base => `${base.replace(/(\/clusterd)?\/*$/, "")}/clusterd${location.hash}`;

export function followTheme() {
  const system = matchMedia("(prefers-color-scheme: dark)");
  const apply = () => {
    const style = localStorage.getItem("shell:style") ?? "auto";
    document.documentElement.classList.toggle("dark", style === "auto" ? system.matches : style === "dark");
  };
  system.addEventListener("change", apply);
  window.addEventListener("storage", apply);
  apply();
}
