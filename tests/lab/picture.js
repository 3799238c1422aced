// Makes docs/lab.gif, the README's animation, and docs/lab.png. The script controls the browser's
// clock, so the result does not depend on the speed of the machine.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import test from "node:test";
import { PNG } from "pngjs";
import { fragmentOf, goTo, openPage, press, settled, shows, startLab, stepUntil } from "./lab.js";

const { GIFEncoder, applyPalette, quantize } = createRequire(import.meta.url)("gifenc");
const docs = new URL("../../docs/", import.meta.url);
const transparentIndex = 255;

/**
 * Each frame holds only the pixels that have changed.
 * @param {{png: Buffer, delay: number}[]} frames
 * @param {Buffer} sample a screenshot with all colours
 */
function gifOf(frames, sample) {
  const pixelsOf = (/** @type {Buffer} */ png) => new Uint8Array(PNG.sync.read(png).data);
  const { width, height } = PNG.sync.read(sample);
  const palette = quantize(pixelsOf(sample), transparentIndex);
  const gif = GIFEncoder();
  let previous = new Uint32Array();
  for (const { png, delay } of frames) {
    const pixels = pixelsOf(png);
    const colours = new Uint32Array(pixels.buffer);
    /** @type {Uint8Array} */
    const indexes = applyPalette(pixels, palette);
    const changes = indexes.map((index, i) => (colours[i] === previous[i] ? transparentIndex : index));
    gif.writeFrame(changes, width, height, { palette: previous.length ? null : palette, delay, transparent: true, transparentIndex, dispose: 1 });
    previous = colours;
  }
  gif.finish();
  return gif.bytes();
}

/**
 * What a frame must not show: a refusal of the majority, or a cut-off node that bank serves.
 * @param {import("playwright-core").Page} page
 */
async function checkFrame(page) {
  const cutOff = await page.locator(".node:has(.minority)").allTextContents();
  if (cutOff.length === 0) return;
  const service = await page.locator("#service-bank").innerText();
  const refused = /(?:refuses|does not respond to) ([^(]*)/.exec(service)?.[1] ?? "";
  assert.doesNotMatch(service, /all clients/);
  for (const node of await page.locator(".node").allTextContents()) {
    const row = await page.locator(`#row-bank-${node}`).innerText();
    if (cutOff.includes(node)) assert.match(row, /waiting|unserved/, node);
    else assert.ok(!refused.includes(node) && !row.includes("unserved"), `${node}: ${row}; ${service}`);
  }
}

test("a split, an election message by message, and the heal", async (t) => {
  const lab = await startLab(t, ["lab", "--on", "sim"]);
  const { page, close } = await openPage(t, lab.url + fragmentOf({ seed: 7 }));
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(60_000);
  /** @type {Parameters<typeof gifOf>[0]} */
  const frames = [];
  /** Records frames that are `ticks` tenths of a second apart, and rests on the last. */
  async function film({ count = 1, ticks = 1, restMs = 0 }) {
    for (let i = 1; i <= count; i++) {
      for (let tick = 0; tick < ticks; tick++) await settled(page).then(() => page.clock.runFor(100));
      await settled(page);
      await checkFrame(page);
      frames.push({ png: await page.screenshot({ caret: "initial" }), delay: 100 * ticks + (i === count ? restMs : 0) });
    }
  }
  await goTo(page, 6);
  await page.locator("#moment").blur();
  await film({ restMs: 1000 });
  await page.locator("#show-more").click();
  for (const node of [".node.leader", ".node:not(.leader)"])
    await page.locator(`#group [value=${await page.locator(node).last().textContent()}]`).check();
  await press(page, "Split");
  await page.evaluate(() => scrollTo(0, 0));
  await page.mouse.move(0, 0);
  await shows(page, "#title", /cut off/);
  // The election timers run down.
  await page.locator("#speed").selectOption("0.25");
  await press(page, "Play");
  await film({ ticks: 6 }); // by then, every node has a request that waits
  await film({ count: 3, ticks: 3, restMs: 600 });
  for (const caption of [/for its vote\.$/, /votes for/, /has won term.*\d\.$/]) {
    await stepUntil(page, caption);
    await film({ count: 3, restMs: 1100 });
  }
  await page.locator("#speed").selectOption("10");
  await press(page, "Play");
  await film({ count: 7, ticks: 2 });
  await press(page, "Next message");
  await film({ ticks: 20 });
  const still = frames[frames.length - 1].png;
  await press(page, "Heal everything");
  await shows(page, "#troubles", /^$/);
  await page.locator("#speed").selectOption("3");
  await press(page, "Play");
  await film({ count: 8, ticks: 2 });
  await film({ ticks: 12, restMs: 2000 });
  await close();
  const gif = gifOf(frames, still);
  assert.ok(gif.length < 1e6, `the animation has ${gif.length} bytes`);
  writeFileSync(new URL("lab.gif", docs), gif);
  writeFileSync(new URL("lab.png", docs), still);
});
