// SPDX-License-Identifier: GPL-2.0-or-later
import { createRequire } from "node:module";

// Unlike import, require() searches NODE_PATH.
const require = createRequire(import.meta.url);
const PAGE = ["frontends/console/src/**/*.{ts,tsx}"];
const NODE_GLOBALS = ["process", "console", "fetch", "setTimeout", "performance", "Buffer", "URL", "document", "window"];

export default [
  require("@eslint/js").configs.recommended,
  ...require("typescript-eslint").configs.strict.map(config => ({ ...config, files: PAGE })),
  {
    rules: {
      "eqeqeq": "error", "prefer-const": "error", "no-var": "error", "no-eval": "error", "semi": "error", "max-len": ["error", 140],
      "no-restricted-properties": ["error", ...["innerHTML", "outerHTML", "insertAdjacentHTML"].map(property => ({ property }))],
      "no-restricted-syntax": ["error", "[name='dangerouslySetInnerHTML']"],
    },
  },
  {
    files: PAGE,
    plugins: { "react-hooks": require("eslint-plugin-react-hooks") },
    rules: {
      "react-hooks/rules-of-hooks": "error",
      "react-hooks/exhaustive-deps": "error",
      "no-restricted-globals": ["error", "cockpit"],
    },
  },
  { files: ["**/*.js"], languageOptions: { globals: Object.fromEntries(NODE_GLOBALS.map(name => [name, "readonly"])) } },
];
