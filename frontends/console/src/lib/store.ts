// SPDX-License-Identifier: GPL-2.0-or-later
// A value outside of React that components can follow.
import { useSyncExternalStore } from "react";

export class Store<T> {
  #listeners = new Set<() => void>();

  constructor(public value: T) {}

  subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  set(value: T): void {
    this.value = value;
    for (const listener of [...this.#listeners]) listener();
  }
}

export const useStore = <T>(store: Store<T>): T => useSyncExternalStore(store.subscribe, () => store.value);
