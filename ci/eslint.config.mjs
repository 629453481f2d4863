// ESLint's recommended rules for the JavaScript files that ci/lint names.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";

const root = new URL("../", import.meta.url);
// tests/clients/typescript/prepare installs ESLint there.
const require = createRequire(new URL("build/clients/typescript/", root));
const { Linter } = require("eslint");
const globals = require("globals");

const read = (path) => readFileSync(new URL(path, root), "utf8");

// The names that a script declares at its top level, and those that it takes from elsewhere.
function analyze(path) {
  const linter = new Linter();
  linter.verify(read(path), { languageOptions: { sourceType: "script" } });
  // There is no scope after a syntax error, which ESLint reports later.
  const scope = linter.getSourceCode()?.scopeManager.globalScope ?? { variables: [], through: [] };
  const declared = scope.variables
    .filter((it) => it.defs.length > 0)
    .map((it) => [it.name, ["let", "var"].includes(it.defs[0].parent?.kind) ? "writable" : "readonly"]);
  return { path, declared, used: scope.through.map((it) => it.identifier.name) };
}

// The build joins the scripts that a page names in /*FILE name*/, and a test appends its probe. They share one scope.
function page(html, probe, probeGlobals = {}) {
  const parts = [...read(html).matchAll(/\/\*FILE (\S+\.js)\*\//g)].map((it) => `${dirname(html)}/${it[1]}`);
  const scripts = [...parts, probe].map(analyze);
  return scripts.map(({ path, declared }) => {
    const others = scripts.filter((it) => it.path !== path);
    const shared = others.filter((it) => it.path !== probe).flatMap((it) => it.declared);
    // A script may take the name of a browser's global, but not that of another script's.
    const browser = Object.entries(globals.browser).filter(([name]) => !declared.some((it) => it[0] === name));
    const exported = declared.map((it) => it[0]).filter((name) => others.some((it) => it.used.includes(name)));
    return {
      files: [path],
      languageOptions: {
        sourceType: "script",
        parserOptions: { ecmaFeatures: { impliedStrict: path !== probe } },
        globals: { ...Object.fromEntries([...browser, ...shared]), ...(path === probe ? probeGlobals : {}) },
      },
      rules: { "no-unused-vars": ["error", { varsIgnorePattern: `^(${exported.join("|").replaceAll("$", "\\$")})$` }] },
    };
  });
}

const inBrowser = [
  { files: ["real/edges/http/ui/*.js"], languageOptions: { sourceType: "module", globals: globals.browser } },
  ...page("checker/page/page.html", "tests/checker/page/page_probe.js"),
  ...page("sim/evidence/page/timeline.html", "tests/sim/timeline_probe.js", { ASKED: "readonly", WANTED: "readonly" }),
];

export default [
  require("@eslint/js").configs.recommended,
  ...inBrowser,
  {
    files: ["**/*.js", "**/*.cjs"],
    ignores: inBrowser.flatMap((it) => it.files),
    languageOptions: { sourceType: "commonjs", globals: globals.node },
  },
  { files: ["**/*.mjs"], languageOptions: { globals: globals.nodeBuiltin } },
];
