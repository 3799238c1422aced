// What the lab costs, for scripts/test_lab --cost MINUTES: its CPU and memory with four browsers at the
// default load, and the memory of a page. The lab joins a cluster, so that the proxies do not count.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import { setTimeout } from "node:timers/promises";
import { newFolder, openPage, shell, startLab } from "./lab.js";

const minutes = Number(process.argv[2]);
const ticksPerSecond = 100;

test("four browsers and 200 operations a second", async (t) => {
  const cwd = newFolder();
  t.after(() => shell(`rift cluster down --dir ${cwd}/c`, cwd));
  const lab = await startLab(t, ["cluster", "up", "--lab", "--dir", `${cwd}/c`]);
  const pages = [];
  for (let i = 0; i < 4; i++) pages.push((await openPage(t, lab.url)).page);
  const [page] = pages;
  const tools = await page.context().newCDPSession(page);
  const samples = [];
  for (let minute = 0; minute <= minutes; minute++) {
    await page.keyboard.press("s");
    await setTimeout(15_000);
    await page.keyboard.press("h");
    await setTimeout(45_000);
    await tools.send("HeapProfiler.collectGarbage");
    const stat = readFileSync(`/proc/${lab.pid}/stat`, "utf8").split(" ").map(Number);
    samples.push({
      seconds: performance.now() / 1000,
      cpu: (stat[13] + stat[14]) / ticksPerSecond,
      labMb: (stat[23] * 4096) / 1e6,
      pageMb: (await tools.send("Runtime.getHeapUsage")).usedSize / 1e6,
      ...(await tools.send("Memory.getDOMCounters")),
    });
    console.log(JSON.stringify(samples[minute]));
  }
  const [first, last] = [samples[0], samples[minutes]];
  const share = (last.cpu - first.cpu) / (last.seconds - first.seconds);
  console.log(`the lab took ${(100 * share).toFixed(1)} % of a core`);
  assert.ok(share < 0.15);
  assert.ok(last.pageMb < first.pageMb + 1 && last.nodes < first.nodes + 100, "the page has grown");
  assert.ok(last.labMb < first.labMb + 20, "the lab has grown");
});
