// ESLint's recommended rules. scripts/test_lab runs it from the top folder.
import js from "@eslint/js";

export default [
  js.configs.recommended,
  { rules: { "no-undef": "off" } }, // tsc checks that, and knows the globals
  {
    // These files are older than this check.
    ignores: [
      "chaos/lab/page/{api,controls,dom,geometry,keys,lanes,lessons,main,map,types,why}.js",
      "tests/lab/{cost,lab,page.test,server.test}.js",
    ],
  },
];
