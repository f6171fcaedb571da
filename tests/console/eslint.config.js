// SPDX-License-Identifier: GPL-2.0-or-later
import { createRequire } from "node:module";

// Unlike import, require() searches NODE_PATH.
const js = createRequire(import.meta.url)("@eslint/js");
const TEST_GLOBALS = ["process", "console", "fetch", "setTimeout", "performance", "URL", "document", "window"];

export default [
  js.configs.recommended,
  {
    rules: {
      "eqeqeq": "error", "prefer-const": "error", "no-var": "error", "no-eval": "error", "semi": "error", "max-len": ["error", 140],
      "no-restricted-properties": ["error", ...["innerHTML", "outerHTML", "insertAdjacentHTML"].map(property => ({ property }))],
    },
  },
  // The type checker knows the browser's names.
  { files: ["frontends/console/**/*.js"], rules: { "no-undef": "off" } },
  { files: ["frontends/console/**/*.js"], ignores: ["frontends/console/lib/daemon.js"],
    rules: { "no-restricted-globals": ["error", "cockpit"] } },
  { files: ["tests/**/*.js"], languageOptions: { globals: Object.fromEntries(TEST_GLOBALS.map(name => [name, "readonly"])) } },
];
