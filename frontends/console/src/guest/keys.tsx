// SPDX-License-Identifier: GPL-2.0-or-later
// Keys for a guest's screen that no keyboard brings: pasted text, that of a phone, and what the user's own system would catch.
import { type FormEvent, type KeyboardEvent, useState } from "react";
import { MenuButton } from "../ui/actions";
import { Button, TextInput } from "../ui/patternfly";
import type { Rfb } from "./vnc";

// The keysyms of X11. That of an ASCII character is its code.
const [SHIFT, CONTROL, ALT, F1] = [0xffe1, 0xffe3, 0xffe9, 0xffbe];
const CHORDS = {
  "Ctrl+Alt+Del": [CONTROL, ALT, 0xffff],
  ...Object.fromEntries([1, 2, 3, 7].map(n => [`Ctrl+Alt+F${n}`, [CONTROL, ALT, F1 + n - 1]])),
  Enter: [0xff0d],
  Tab: [0xff09],
  Esc: [0xff1b],
  Backspace: [0xff08],
  Up: [0xff52],
  Down: [0xff54],
};
const SHIFTED = /[A-Z~!@#$%^&*()_+{}|:"<>?]/;
// The guest's keyboard has a small buffer.
const KEY_MS = 40;

const queues = new WeakMap<Rfb, Promise<void>>();

function press(rfb: Rfb | undefined, chord: number[]): void {
  if (!rfb) return;
  queues.set(
    rfb,
    Promise.resolve(queues.get(rfb)).then(
      () =>
        new Promise(resolve => {
          setTimeout(resolve, KEY_MS);
          for (const key of chord) rfb.sendKey(key, null, true);
          for (const key of [...chord].reverse()) rfb.sendKey(key, null, false);
        }),
    ),
  );
}

export const KeysMenu = ({ rfb }: { rfb?: Rfb }) => (
  <MenuButton
    text="Keys"
    actions={() =>
      Object.entries(CHORDS).map(([text, chord]) => ({
        text,
        unless: !rfb && "The console is not connected.",
        run: () => press(rfb, chord),
      }))
    }
  />
);

export function TextForm({ rfb }: { rfb?: Rfb }) {
  const [text, setText] = useState("");
  const send = (event: FormEvent) => {
    event.preventDefault();
    for (const letter of text) press(rfb, [...(SHIFTED.test(letter) ? [SHIFT] : []), letter.charCodeAt(0)]);
    setText("");
  };
  return (
    <form className="row" onSubmit={send}>
      <TextInput
        className="search"
        aria-label="Text for the guest"
        placeholder="Text to type, as on a US keyboard"
        value={text}
        pattern="[ -~]{0,500}"
        title="At most 500 ASCII characters"
        autoComplete="off"
        autoCapitalize="off"
        spellCheck={false}
        onChange={(_, next) => setText(next)}
      />
      <Button type="submit" size="sm" variant="secondary" isDisabled={!rfb}>
        Send
      </Button>
      <span className="hint end">Shift+Esc releases the keyboard from the guest.</span>
    </form>
  );
}

/** The guest gets Tab, too, so another key must lead out. */
export function releaseKeyboard(event: KeyboardEvent): void {
  if (event.key !== "Escape" || !event.shiftKey) return;
  event.preventDefault();
  event.stopPropagation();
  event.currentTarget.closest(".card")?.querySelector("button")?.focus();
}
