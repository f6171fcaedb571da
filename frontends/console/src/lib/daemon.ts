// SPDX-License-Identifier: GPL-2.0-or-later
// The way to clusterd, through `clusterctl relay`.
import type { Ran } from "../api/commands";
import { type Process, byLines, spawn } from "./cockpit";

const REQUEST_KIB = 64;

export type Request = { do: string } & Record<string, unknown>;

interface Reply {
  id: number;
  last: boolean;
  data?: unknown;
  error?: { text: string };
}

interface Waiting {
  onData(data: unknown): void;
  resolve(): void;
  reject(error: Error): void;
}

class Relay {
  #waiting = new Map<number, Waiting>();
  #lastId = 0;
  #process: Process | null = null;

  #start(): Process {
    return spawn(
      ["clusterctl", "relay"],
      byLines(line => this.#receive(JSON.parse(line))),
      problem => {
        this.#process = null;
        for (const id of this.#waiting.keys())
          this.#receive({ id, last: true, error: { text: problem || "the connection was closed" } });
      },
      // The first view of a large cluster has megabytes, which would otherwise arrive in thousands of small messages.
      { batch: 64 * 1024, latency: 5 },
    );
  }

  #receive(reply: Reply): void {
    const request = this.#waiting.get(reply.id);
    if (!request) return;
    if (reply.last) this.#waiting.delete(reply.id);
    if (reply.error) return request.reject(new Error(reply.error.text));
    request.onData(reply.data);
    if (reply.last) request.resolve();
  }

  stream<T>(request: Request, onData: (data: T) => void): Promise<void> {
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

  async ask<T>(request: Request): Promise<T> {
    const parts: { xml?: string }[] = [];
    await this.stream<object>(request, data => parts.push(data));
    if (request.do === "dumpxml") return { ...parts[0], xml: parts.map(part => part.xml).join("") } as T;
    return (Array.isArray(parts[0]) ? parts.flat() : parts[0]) as T;
  }

  close(): void {
    this.#process?.close();
  }
}

export const relay = new Relay();

/** A command can take hours, and a relay has only eight places. So each command gets a relay of its own. */
export function run(args: string[], input?: string): Promise<Ran> {
  const own = new Relay();
  return own.ask<Ran>({ do: "run", args, input }).finally(() => own.close());
}

/** A question is a request of the socket, or the words of a command that only reads. */
export type Question = Request | string[];

/** Returns the data of a request, or the result of a command. A refusal of either is thrown. */
export async function ask<T>(question: Question): Promise<T> {
  if (!Array.isArray(question))
    return question.do === "run" ? (run(question.args as string[]) as Promise<T>) : relay.ask<T>(question);
  const { result, said } = await run(question);
  if (!result || result.error) throw new Error(result?.error?.text ?? (said || "The command gave no answer."));
  return result as T;
}

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
export const asFailure = (error: unknown): Ran => ({ exit: 1, result: null, said: messageOf(error) });
