// ESLint's recommended rules. tools/lint sets NODE_PATH to the packages of tools/deps, and LINT_FILES to the files.
const js = require("@eslint/js");
const globals = require("globals");

const CONSOLE = "node/console/web/**";

module.exports = [
  { files: (process.env.LINT_FILES || "**/*.js").split("\n") },
  js.configs.recommended,
  { rules: { eqeqeq: ["error", "smart"], "no-var": "error", "max-len": ["error", { code: 120 }] } },
  { files: [CONSOLE], languageOptions: { globals: globals.browser } },
  { ignores: [CONSOLE], languageOptions: { globals: globals.node } },
];
