// Run from the root of the repository: make lint-js.
import js from "@eslint/js";
import globals from "globals";
import { untyped } from "./untyped.js";

export default [
  { ignores: [".ci/node/node_modules/", "e2e/.cache/", ...untyped] },
  js.configs.recommended,
  { files: ["api/board/*.js"], languageOptions: { globals: globals.browser } },
  { files: [".ci/node/*.js", "e2e/**/*.{js,mjs}"], languageOptions: { globals: globals.node } },
  {
    rules: {
      eqeqeq: ["error", "smart"],
      "no-shadow": "error",
      "no-var": "error",
      "prefer-const": "error",
      "no-restricted-properties": ["error", ...["innerHTML", "outerHTML", "insertAdjacentHTML"].map((property) =>
        ({ property, message: "Users' text must stay text: use make and put from dom.js." }))],
    },
  },
];
