// Joins the page, the worker and the simulator into lab.html, which needs no other file.
// The build runs it in the folder that has simulator.mjs and simulator.wasm. Its argument is the
// conda environment.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { noticesOf } from "./notices.mjs";

/** @param {string} name relative to the page */
const pathOf = (name) => fileURLToPath(new URL(`../page/${name}`, import.meta.url));

/**
 * Returns the file with all that it imports. esbuild escapes closing tags.
 * @param {string} name
 * @param {string[]} options
 */
const bundle = (name, ...options) =>
  execFileSync("esbuild", [pathOf(name), "--bundle", "--minify", ...options], {
    encoding: "utf8",
    env: { ...process.env, NODE_PATH: process.cwd() },
    maxBuffer: Infinity,
  });

/** @type {Record<string, string[]>} */
const policy = {
  "default-src": ["'none'"],
  "base-uri": ["'none'"],
  "img-src": ["data:", "blob:"],
  "worker-src": ["blob:"],
  "script-src": ["'wasm-unsafe-eval'"],
  "style-src": [],
};

/**
 * Returns an element with this text, and allows it in the policy.
 * @param {"script" | "style"} tag
 * @param {string} text
 */
function inline(tag, text) {
  policy[`${tag}-src`].push(`'sha256-${createHash("sha256").update(text).digest("base64")}'`);
  return `<${tag}${tag === "script" ? ' type="module"' : ""}>${text}</${tag}>`;
}

// Compressed here, because neither a disk nor a simple web server does it.
writeFileSync("simulator.wasm.gz", gzipSync(readFileSync("simulator.wasm"), { level: 9 }));
const worker = bundle("../wasm/worker.js", "--loader:.gz=binary", "--define:import.meta.url=location.href");

const page = readFileSync(pathOf("index.html"), "utf8")
  .replace("</body>", () => `<script type="text/plain" id="worker-source">${worker}</script>\n</body>`)
  .replace(/(?<=(?:href|src)=")[\w-]+\.svg/g, (name) => `data:image/svg+xml;base64,${readFileSync(pathOf(name), "base64")}`)
  .replace(/<link rel="stylesheet" href="(.*?)">/g, (_, name) => inline("style", bundle(name)))
  .replace(/<script type="module" src="(.*?)"><\/script>/g, (_, name) => inline("script", bundle(name, "--format=esm")));
const rules = Object.entries(policy).map((rule) => rule.flat().join(" "));
const meta = `<meta http-equiv="Content-Security-Policy" content="${rules.join("; ")}">`;
writeFileSync("lab.html", page.replace("<title>", `${meta}\n  <title>`) + noticesOf(process.argv[2]));
