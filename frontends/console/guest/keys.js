// SPDX-License-Identifier: GPL-2.0-or-later
// Keys for a guest's screen that no keyboard brings: pasted text, that of a phone, and what the user's own system would catch.
import { h } from "../lib/dom.js";
import { button, menu } from "../lib/parts.js";

// The keysyms of X11. That of an ASCII character is its code.
const [SHIFT, CONTROL, ALT, F1] = [0xffe1, 0xffe3, 0xffe9, 0xffbe];
const CHORDS = {
  "Ctrl+Alt+Del": [CONTROL, ALT, 0xffff],
  ...Object.fromEntries([1, 2, 3, 7].map(n => [`Ctrl+Alt+F${n}`, [CONTROL, ALT, F1 + n - 1]])),
  "Enter": [0xff0d], "Tab": [0xff09], "Esc": [0xff1b], "Backspace": [0xff08], "Up": [0xff52], "Down": [0xff54],
};
const SHIFTED = /[A-Z~!@#$%^&*()_+{}|:"<>?]/;
// The guest's keyboard has a small buffer.
const KEY_MS = 40;

const queues = new WeakMap();

function press(rfb, chord) {
  queues.set(rfb, Promise.resolve(queues.get(rfb)).then(() => new Promise(resolve => {
    setTimeout(resolve, KEY_MS);
    for (const key of chord) rfb.sendKey(key, null, true);
    for (const key of [...chord].reverse()) rfb.sendKey(key, null, false);
  })));
}

export const keysMenu = rfb => menu("Keys", Object.entries(CHORDS).map(([name, chord]) =>
  button(name, () => press(rfb, chord), { disabled: !rfb })));

export function textForm(rfb) {
  const onsubmit = event => {
    event.preventDefault();
    for (const letter of event.target.elements.text.value) press(rfb, [...SHIFTED.test(letter) ? [SHIFT] : [], letter.charCodeAt(0)]);
    event.target.reset();
  };
  return h("form.row", { onsubmit },
    h("input.search", { name: "text", "aria-label": "Text for the guest", placeholder: "Text to type, as on a US keyboard",
      pattern: "[ -~]{0,500}", title: "At most 500 ASCII characters", autocomplete: "off", autocapitalize: "off", spellcheck: "false" }),
    h("button", { disabled: !rfb }, "Send"));
}
