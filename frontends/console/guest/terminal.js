// SPDX-License-Identifier: GPL-2.0-or-later
// A VT102 of 80 by 24 without colours, for shells, boot menus and editors. Debian 12 has no xterm.js that a browser can load.
/* eslint-disable no-control-regex */

const COLUMNS = 80;
const ROWS = 24;
const HISTORY = 2000;
const TOKEN = /\x1b\[([0-?]*)[ -/]*([@-~])|\x1b[\]P][^\x07\x1b]*(?:\x07|\x1b\\)|\x1b[ -/]*[0-~]|[^]/gu;
const UNFINISHED = /\x1b(?:\[[ -?]{0,64}|[\]P][^\x07\x1b]{0,512}\x1b?|[ -/]?)$/;
const BLANK = { text: " ", inverse: false };
const KEYS = { Enter: "\r", Backspace: "\x7f", Tab: "\t", Escape: "\x1b" };
const ESCAPED_KEYS = { ArrowUp: "[A", ArrowDown: "[B", ArrowRight: "[C", ArrowLeft: "[D", Home: "[1~", Delete: "[3~", End: "[4~",
  PageUp: "[5~", PageDown: "[6~", F1: "OP", F2: "OQ", F3: "OR", F4: "OS", F10: "[21~" };

const blanks = (n = COLUMNS) => Array(n).fill(BLANK);
const within = (value, size) => Math.max(0, Math.min(size - 1, value));

/** The text that a key sends, or "" if the key is the browser's. */
export function keyText({ key, ctrlKey, altKey, shiftKey, metaKey }) {
  if (metaKey || ctrlKey && shiftKey) return "";
  if (key.length > 1) return key in ESCAPED_KEYS ? `\x1b${ESCAPED_KEYS[key]}` : KEYS[key] ?? "";
  // Windows reports AltGr as Ctrl and Alt.
  if (ctrlKey && !altKey) return /[a-z[\\ ]/i.test(key) ? String.fromCharCode(key.charCodeAt(0) & 31) : "";
  return key;
}

export class Terminal {
  /** @type {string[]} */
  history = [];
  #rows = Array.from({ length: ROWS }, () => blanks());
  #x = 0;
  #y = 0;
  #top = 0;
  #bottom = ROWS - 1;
  #saved = { x: 0, y: 0 };
  #inverse = false;
  #rest = "";

  /** Takes the guest's output, and returns what the terminal answers. */
  write(more) {
    const text = this.#rest + more;
    let answer = "";
    this.#rest = UNFINISHED.exec(text)?.[0] ?? "";
    for (const [token, numbers, letter] of text.slice(0, text.length - this.#rest.length).matchAll(TOKEN)) {
      if (token === "\x1b[6n") answer += `\x1b[${this.#y + 1};${within(this.#x, COLUMNS) + 1}R`;
      else if (letter) this.#sequence(letter, numbers.split(";").map(Number));
      else if (token < " " || token === "\x7f") this.#control(token);
      else this.#print(token);
    }
    this.history = this.history.slice(-HISTORY);
    return answer;
  }

  /** The screen as pieces of text. The cursor is an inverted cell. */
  runs() {
    const runs = [{ text: "", inverse: false }];
    this.#rows.forEach((row, y) => [...row, { ...BLANK, text: "\n" }].forEach((cell, x) => {
      const inverse = cell.inverse !== (x === this.#x && y === this.#y);
      const last = runs[runs.length - 1];
      if (last.inverse === inverse) last.text += cell.text;
      else runs.push({ text: cell.text, inverse });
    }));
    return runs;
  }

  #go(x, y) {
    this.#x = within(x, COLUMNS);
    this.#y = within(y, ROWS);
  }

  /** Removes a row at one place and adds an empty one at the other, n times. */
  #scroll(from, to, n = 1) {
    for (let i = 0; i < Math.min(n, ROWS); i++) {
      this.#rows.splice(from, 1);
      this.#rows.splice(to, 0, blanks());
    }
  }

  #feed(x) {
    if (this.#y !== this.#bottom) return this.#go(x, this.#y + 1);
    if (this.#top === 0) this.history.push(`${this.#rows[0].map(cell => cell.text).join("").trimEnd()}\n`);
    this.#scroll(this.#top, this.#bottom);
    this.#x = x;
  }

  #print(text) {
    if (this.#x === COLUMNS) this.#feed(0);
    this.#rows[this.#y][this.#x++] = { text, inverse: this.#inverse };
  }

  #control(token) {
    const [x, y] = [this.#x, this.#y];
    switch (token) {
      case "\r": return this.#go(0, y);
      case "\b": return this.#go(x - 1, y);
      case "\t": return this.#go(x + 8 - x % 8, y);
      case "\n": case "\x1bD": return this.#feed(x);
      case "\x1bE": return this.#feed(0);
      case "\x1bM": return y === this.#top ? this.#scroll(this.#bottom, y) : this.#go(x, y - 1);
      case "\x1bc": return [..."rmJ"].forEach(letter => this.#sequence(letter, [0]));
      case "\x1b8": return this.#go(this.#saved.x, this.#saved.y);
      case "\x1b7": this.#saved = { x, y };
    }
  }

  #sequence(letter, numbers) {
    const [x, y, row] = [this.#x, this.#y, this.#rows[this.#y]];
    const [mode, second] = numbers;
    const n = Math.min(mode || 1, COLUMNS);
    // Private sequences begin with a sign such as "?".
    if (numbers.some(Number.isNaN)) return;
    switch (letter) {
      case "A": return this.#go(x, y - n);
      case "B": return this.#go(x, y + n);
      case "C": return this.#go(x + n, y);
      case "D": return this.#go(x - n, y);
      case "G": return this.#go(n - 1, y);
      case "d": return this.#go(x, n - 1);
      case "H": case "f": return this.#go((second || 1) - 1, n - 1);
      case "L": return this.#scroll(this.#bottom, y, n);
      case "M": return this.#scroll(y, this.#bottom, n);
      case "P": return row.push(...blanks(row.splice(x, n).length));
      case "@": return row.copyWithin(x + n, x).fill(BLANK, x, x + n);
      case "X": return row.fill(BLANK, x, x + n);
      case "J":
        this.#rows.slice(mode ? 0 : y + 1, mode === 1 ? y : ROWS).forEach(other => other.fill(BLANK));
        // falls through
      case "K": return row.fill(BLANK, mode ? 0 : x, mode === 1 ? x + 1 : COLUMNS);
      case "r":
        this.#top = within(n - 1, ROWS);
        this.#bottom = Math.max(this.#top, within((second || ROWS) - 1, ROWS));
        return this.#go(0, 0);
      case "m": return this.#style(numbers);
    }
  }

  // Boot menus mark their choice by a white background (47). The numbers after 38 and 48 are a colour.
  #style(numbers) {
    for (const number of numbers) {
      if (number === 38 || number === 48) return;
      if ([0, 7, 27].includes(number) || number >= 40 && number <= 49) this.#inverse = number === 7 || number === 47;
    }
  }
}
