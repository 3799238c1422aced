// The lab of `scripts/build site`: it behaves like the native simulator, is small, and survives a
// crash of its simulator.
import assert from "node:assert/strict";
import { copyFileSync, readFileSync } from "node:fs";
import test from "node:test";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import { fragmentOf, goTo, newFolder, openPage, press, settled, shows, startLab } from "./lab.js";

/** @typedef {(name: string, body?: object) => Promise<any>} Post */

const file = new URL("../../build/site/lab/index.html", import.meta.url);
const paused = fragmentOf({ seed: 1 });
const faults = [
  { action: "cut", where: "n1, n2 / rest" },
  { action: "kill", where: "n3" },
  { action: "clock", where: "n4", by: "+2s" },
  { action: "delay", where: "n1 / n5", by: "200ms" },
  { action: "pause", where: "n5" },
];

/**
 * Runs engine.js a second time in the page, which gives the test a simulator of its own.
 * @param {import("./lab.js").Test} t
 * @param {string} url
 * @returns {Promise<Post>}
 */
async function connect(t, url) {
  const { page } = await openPage(t, url + paused);
  const source = readFileSync(new URL("../../chaos/lab/page/engine.js", import.meta.url), "utf8");
  await page.evaluate(`(() => { ${source.replace(/^export /gm, "")}; window.post = post; })()`);
  return async (...call) => JSON.parse(await page.evaluate(`post(...${JSON.stringify(call)}).then(JSON.stringify)`));
}

/**
 * Returns a function that calls both simulators, and requires the same answer of them. A scene
 * includes the digest of the history and of all messages.
 * @param {import("./lab.js").Test} t
 * @returns {Promise<Post>}
 */
async function connectToBoth(t) {
  const { url } = await startLab(t, ["lab", "--on", "sim"]);
  const posts = [await connect(t, file.href), await connect(t, url)];
  return async (name, body = {}) => {
    const [wasm, native] = await Promise.all(posts.map((post) => post(name, body)));
    assert.deepEqual(wasm, native);
    assert.equal(wasm.failed, undefined);
    return wasm;
  };
}

test("the browser and the native simulator agree", async (t) => {
  const post = await connectToBoth(t);
  const advance = () => post("advance", { by: 2e6, load: true, heartbeats: true });

  await t.test("on twenty seeds with faults", async () => {
    const digests = new Set();
    for (let seed = 1; seed <= 20; seed++) {
      await post("open", { link: { seed } });
      for (const index of [seed, seed + Math.ceil(seed / faults.length)]) {
        await post("strike", faults[index % faults.length]);
        await advance();
        await advance();
      }
      await post("heal");
      await advance();
      await post("follow", { node: "n2" });
      digests.add((await advance()).sim.digest);
      assert.ok((await post("history")).text.split("\n").length > 100);
    }
    assert.equal(digests.size, 20);
  });

  await t.test("on every lesson", async () => {
    for (const { name } of (await post("lessons")).lessons) {
      await post("play", { name });
      for (let i = 0; (await advance()).finished.name !== name; i++) assert.ok(i < 100, `${name} does not end`);
      await post("experiment");
    }
  });

  await t.test("on a score", async () => {
    /** @type {{cases: {name: string}[]}} */
    const { cases } = await post("use-cases");
    const levels = { read: "one", write: "majority", merge: "lww" };
    await post("score", { choices: cases.map(({ name }, i) => ({ name, mode: i % 2 ? "cp" : "ap", ...levels })) });
  });
});

test("going back from a checkpoint gives the scene of a replay from the seed", async (t) => {
  const { url } = await startLab(t, ["lab", "--on", "sim"]);
  const posts = [await connect(t, file.href), await connect(t, url)];
  /** @type {Post} */
  const postBoth = (name, body = {}) => Promise.all(posts.map((post) => post(name, body)));
  /** Returns the second that the browser's first slice of the replay has reached. */
  const seek = async (/** @type {number} */ second) => {
    const [wasm, native] = await Promise.all(posts.map(async (post) => {
      let scene = await post("seek", { to: second * 1e6, load: true });
      const first = scene.sim.now / 1e6;
      while (scene.sim.now < scene.sim.target) scene = await post("advance", { by: 0, load: true });
      return { first, scene };
    }));
    assert.deepEqual(wasm.scene, native.scene);
    return wasm.first;
  };

  await seek(20);
  await postBoth("strike", faults[0]);
  await seek(45);
  await postBoth("heal");
  await seek(160); // far enough for checkpoints to be dropped
  await postBoth("open", { link: { seed: "refused" } });
  assert.ok((await seek(150)) > 130);
  await seek(40);
  await postBoth("strike", faults[1]); // a new branch
  await seek(80);
  assert.ok((await seek(65)) > 45);
  await seek(15);
  await seek(50);
  await postBoth("open", { link: { seed: 2 } });
  await seek(25);
  assert.equal(await seek(15), 15);
  await postBoth("strike", faults[0]); // at the very moment of a checkpoint
  await seek(20);
  await seek(16);
});

test("bad input is refused, and leaves the simulator running", async (t) => {
  const post = await connect(t, file.href);
  const links = [{ seed: "x" }, { nodes: 2 ** 32 + 5 }, { at: 1e300 }, { lesson: "ü".repeat(1e6) }, { actions: [[[[[[]]]]]] }];
  for (const link of links) assert.match((await post("open", { link })).failed, /^Not done/);
  for (const by of ["0x1s", "1e999s", "nans"])
    assert.match((await post("strike", { action: "delay", where: "n1 / n2", by })).failed, /^Not done/, by);
  assert.equal((await post("advance", { by: 1000 })).sim.now, 1000);
});

test("the download has at most 3 MB", () => assert.ok(gzipSync(readFileSync(file)).length <= 3e6));

test("the file works alone, from the disk and offline", async (t) => {
  const copy = `${newFolder()}/my lab.html`;
  copyFileSync(file, copy);
  const { page, close } = await openPage(t, pathToFileURL(copy).href, { offline: true });
  await shows(page, "#engine", /WebAssembly/);
  await page.keyboard.press("s");
  await shows(page, "#troubles", /n\d/);
  await close();
});

test("a simulator without memory says so, and starts again", async (t) => {
  const { page, close } = await openPage(t, file.href + paused);
  await goTo(page, 2);
  const digest = await page.locator("#digest").textContent();
  const [worker] = page.workers();
  await worker.evaluate("WebAssembly.Memory.prototype.grow = () => { throw new RangeError(); }; 0");
  await page.evaluate((hash) => (location.hash = hash), fragmentOf({ seed: 1, at: 3e9 }));
  await shows(page, "#error", /run out of memory/);
  await press(page, "Start again");
  await shows(page, "#error", /^$/);
  await shows(page, "#run", /Pause/);
  await page.locator("#run").click();
  await settled(page);
  await goTo(page, 2);
  assert.equal(await page.locator("#digest").textContent(), digest);
  await close();
});

test("a browser that lacks a feature is told so", async (t) => {
  const { page } = await openPage(t, file.href + paused);
  await page.addInitScript(`window.Blob = class extends Blob {
    constructor(parts, options) { super(["WebAssembly.compile = () => Promise.reject(Error());", ...parts], options); }
  }`);
  await page.reload();
  await shows(page, "#error", /This browser cannot run/);
});
