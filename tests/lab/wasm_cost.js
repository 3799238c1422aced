// What the lab of `scripts/build site` costs in headless Chromium, with five nodes and the default
// load. For scripts/test_lab --site-cost MINUTES, which are simulated ones.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import { setTimeout } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { goTo, openPage, serve } from "./lab.js";

const folder = "../../build/site/lab";
const minutes = Number(process.argv[2]);
const tabMbMax = 800;

test("the cost of the lab in a browser", async (t) => {
  const html = readFileSync(`${folder}/index.html`);
  console.log(`download: ${html.length} bytes, ${gzipSync(html).length} with gzip`);
  const { page, close } = await openPage(t, await serve(t, folder));
  console.log(`first frame: within ${Math.round(await page.evaluate(() => performance.now()))} ms`);
  page.setDefaultTimeout(20 * 60_000);
  const tools = await page.context().browser()?.newBrowserCDPSession();
  assert.ok(tools);

  const now = async () => Number(await page.locator("#moment").inputValue()) / 1e6;
  const sample = async () => {
    const { processInfo } = await tools.send("SystemInfo.getProcessInfo");
    const pagesOfTabs = processInfo.filter((it) => it.type === "renderer")
      .map((it) => Number(readFileSync(`/proc/${it.id}/statm`, "utf8").split(" ")[1]));
    return {
      wall: performance.now() / 1000,
      simulated: await now(),
      cpu: processInfo.reduce((sum, it) => sum + it.cpuTime, 0),
      tabMb: Math.round((Math.max(...pagesOfTabs) * 4096) / 1e6),
    };
  };

  let before = await sample();
  let peakMb = 0;
  for (let minute = 0; minute < minutes; minute++) {
    for (const [second, button] of /** @type {const} */ ([[20, "#split"], [35, "#heal"], [59, ""]])) {
      while ((await now()) < 60 * minute + second) await setTimeout(250);
      if (button) await page.locator(button).click();
    }
    const after = await sample();
    peakMb = Math.max(peakMb, after.tabMb);
    if (minute > 0 && minute % 10 < 9) continue;
    const rate = (/** @type {"simulated" | "cpu"} */ it) => ((after[it] - before[it]) / (after.wall - before.wall)).toFixed(2);
    console.log(`minute ${minute + 1}: ${rate("simulated")} times real speed on ${rate("cpu")} cores, tab ${after.tabMb} MB`);
    before = after;
    await page.locator("#speed").selectOption("10");
  }

  console.log(`the tab's peak: ${peakMb} MB`);
  for (const second of [Math.floor(await now()) - 10, 30 * minutes]) {
    const began = performance.now();
    await goTo(page, second);
    console.log(`going back to ${second} s: ${Math.round(performance.now() - began)} ms`);
  }
  assert.ok(peakMb <= tabMbMax, `the tab has grown to ${peakMb} MB`);
  await close();
});
