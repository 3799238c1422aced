// A real `rift lab` and a headless Chromium, for the tests of this folder.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

const build = fileURLToPath(new URL("../../build", import.meta.url));
export const rift = process.env.RIFT ?? `${build}/release/rift`;
export const patience = 60_000; // milliseconds, wherever the time is not what is tested

/** @typedef {import("node:test").TestContext} Test */

/** A folder that goes away with this process. */
export function newFolder() {
  const folder = mkdtempSync(`${tmpdir()}/rift-test-`);
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/**
 * Starts `rift`, and waits for the lab's address. It ends with the test.
 * @param {Test} test
 * @param {string[]} words
 */
export async function startLab(test, words = ["lab"]) {
  const cwd = newFolder();
  const child = spawn(rift, [...words, "-o", "json"], { cwd, stdio: ["ignore", "pipe", "inherit"] });
  const ended = once(child, "exit");
  const stop = async () => {
    child.kill("SIGINT");
    assert.deepEqual(await ended, [0, null]);
  };
  test.after(stop);
  for await (const line of createInterface(child.stdout)) {
    /** @type {{url?: string, dir: string}} */
    const { url, dir } = JSON.parse(line);
    if (url) return { url, dir, cwd, stop, pid: child.pid ?? 0 };
  }
  throw new Error("rift printed no address");
}

/**
 * Opens the page. After the test, it must have logged no error and asked no other host.
 * @param {Test} test
 * @param {string} url
 * @param {import("playwright-core").BrowserContextOptions} options
 */
export async function openPage(test, url, options = {}) {
  const executablePath = process.env.CHROMIUM ?? execFileSync("sh", ["-c", "command -v chromium"]).toString().trim();
  const browser = await chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic"] });
  const page = await browser.newPage({ viewport: { width: 1366, height: 900 }, ...options });
  page.setDefaultTimeout(patience);
  /** @type {string[]} */
  const complaints = [];
  page.on("console", (message) => ["error", "warning"].includes(message.type()) && complaints.push(message.text()));
  page.on("pageerror", (error) => complaints.push(String(error.stack)));
  page.on("request", (request) => request.url().startsWith(new URL(url).origin) || complaints.push(request.url()));
  const close = async () => {
    const seen = [...complaints];
    await browser.close();
    assert.deepEqual(seen, []);
  };
  test.after(() => browser.close());
  await page.goto(url);
  await shows(page, "#headline", /all connected/);
  return { page, close };
}

/**
 * Waits until the element has such a text.
 * @param {import("playwright-core").Page} page
 * @param {string} selector
 * @param {RegExp} text
 */
export async function shows(page, selector, text, timeout = patience) {
  try {
    await page.locator(selector).filter({ hasText: text }).first().waitFor({ timeout, state: "attached" });
  } catch {
    assert.fail(`${selector} shows ${JSON.stringify(await page.locator(selector).allTextContents())}, not ${text}`);
  }
}

/**
 * axe-core must find nothing, and nothing may stick out to the side. Leaves a screenshot in build/lab.
 * @param {import("playwright-core").Page} page
 * @param {string} name
 */
export async function inspect(page, name) {
  mkdirSync(`${build}/lab`, { recursive: true });
  await page.screenshot({ path: `${build}/lab/${name}.png`, fullPage: true, caret: "initial" });
  /** @type {typeof import("axe-core")} */
  const axe = createRequire(import.meta.url)("axe-core");
  await page.evaluate(axe.source);
  /** @type {import("axe-core").AxeResults} */
  const { violations } = await page.evaluate("axe.run({ preload: false })");
  assert.deepEqual(violations.map(({ id, nodes }) => [id, nodes.map((node) => node.failureSummary + node.html)]), [], name);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is too wide`);
}

/**
 * Runs a command line that the page has shown.
 * @param {string} line
 * @param {string} cwd
 */
export const shell = (line, cwd) => execFileSync("sh", ["-ec", `rift() { "$0" "$@"; }\n${line}`, rift], { cwd }).toString();
