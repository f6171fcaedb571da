// SPDX-License-Identifier: GPL-2.0-or-later
// The details that a view asks for beyond the model. They are renewed at a pace that leaves the daemon's time to failover.
import { useEffect, useMemo } from "react";
import { isHidden } from "./cockpit";
import { type Question, ask, messageOf } from "./daemon";
import { model, modelChanges } from "./model";
import { Store, useStore } from "./store";

export interface Answer<T> {
  data?: T;
  error?: string;
  /** The cluster's time when the data arrived. */
  atMs?: number;
}

/** A large cluster changes all the time, and its plans are costly, so the rest after an answer grows with the number of VMs. */
const REST_MS_PER_VM = { record: 0, list: 10, plan: 150 };
const URGENT_REST_MS_PER_VM = 1;

interface Renewal {
  /** The question is repeated, after a rest, when this changes. The default changes with each change of the cluster. */
  stamp?: string | number;
  /** A change of this shortens the rest. */
  urgent?: string | number;
  /** The answer for a plan is also kept while no view shows it. */
  pace?: keyof typeof REST_MS_PER_VM;
}

/** Stamps for useDetail(). */
export const ONCE = "once";
export const every = (seconds: number): number => Math.floor(model.look.time_ms / 1000 / seconds);

class Detail extends Store<Answer<unknown>> {
  users = 0;
  wanted: Renewal = {};
  #asked: Renewal | null = null;
  #busy = false;
  #restedMs = 0;
  #timer = 0;

  constructor(readonly load: () => Promise<unknown>) {
    super({});
  }

  outdate(): void {
    if (this.wanted.pace !== "plan" || this.value.error) this.#asked = null;
  }

  renew(): void {
    const { stamp, urgent, pace = "record" } = this.wanted;
    const asked = this.#asked;
    clearTimeout(this.#timer);
    if (!this.users || this.#busy || model.lost || (isHidden() && "data" in this.value)) return;
    if (asked && asked.stamp === stamp && asked.urgent === urgent) return;
    const longerMs =
      Math.min(REST_MS_PER_VM[pace], asked?.urgent === urgent ? Infinity : URGENT_REST_MS_PER_VM) * model.vms.length;
    const waitMs = asked ? this.#restedMs + longerMs - performance.now() : 0;
    if (waitMs > 0) this.#timer = setTimeout(() => this.renew(), waitMs);
    else void this.#ask();
  }

  async #ask(): Promise<void> {
    const begun = performance.now();
    this.#asked = this.wanted;
    this.#busy = true;
    this.set(
      await this.load().then(
        data => ({ data, atMs: model.look.time_ms }),
        error => ({ ...this.value, error: messageOf(error) }),
      ),
    );
    this.#busy = false;
    this.#restedMs = performance.now() + Math.min(10000, 500 + 4 * (performance.now() - begun));
    this.renew();
  }
}

const details = new Map<string, Detail>();

/** Some commands change what the cluster's index does not count, such as the files of a store. */
export function refresh(): void {
  for (const detail of details.values()) {
    detail.outdate();
    detail.renew();
  }
}

modelChanges.subscribe(() => (model.lost ? refresh() : details.forEach(detail => detail.renew())));

type Questions = Question | { each: Question[] } | null;

async function load(questions: Questions): Promise<unknown> {
  if (!questions) return undefined;
  if (Array.isArray(questions) || "do" in questions) return ask(questions);
  const answers = [];
  for (const question of questions.each) answers.push(await ask(question));
  return answers;
}

function detailOf(key: string): Detail {
  const detail = details.get(key) ?? new Detail(() => load(JSON.parse(key)));
  details.set(key, detail);
  return detail;
}

/** The last answer to a question, or to each of several. Null asks nothing. Components with the same question share the answer. */
export function useDetail<T>(
  questions: Questions,
  { stamp = model.look.index, urgent, pace }: Renewal = {},
): Answer<T> {
  const key = JSON.stringify(questions);
  const detail = useMemo(() => detailOf(key), [key]);
  useEffect(() => {
    if (key === "null") return undefined;
    details.set(key, detail);
    detail.users++;
    detail.wanted = { stamp, urgent, pace };
    detail.renew();
    return () => {
      if (--detail.users === 0 && pace !== "plan") details.delete(key);
    };
  }, [key, detail, stamp, urgent, pace]);
  return useStore(detail) as Answer<T>;
}
