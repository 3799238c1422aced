// The bounds of the lab's web server, seen from its port.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import test from "node:test";
import { shell, startLab } from "./lab.js";

test("the server refuses what is too large, too slow or not its own, and goes on", { timeout: 120_000 }, async (t) => {
  const url = new URL((await startLab(t, ["lab", "--nodes", "3"])).url);
  const own = `Host: ${url.host}\r\nCookie: rift_lab_${url.port}=${url.searchParams.get("token")}\r\n`;
  /** @param {string} text */
  function open(text) {
    const socket = connect(Number(url.port), url.hostname).on("error", () => {});
    socket.write(text);
    t.after(() => socket.destroy());
    return socket;
  }
  /**
   * Returns all that comes back until the server closes the connection.
   * @param {string} text
   * @returns {Promise<string>}
   */
  const ask = (text) => new Promise((resolve) => {
    let answer = "";
    open(text).on("data", (bytes) => (answer += bytes)).on("close", () => resolve(answer));
  });
  /**
   * @param {string} path
   * @param {string} body
   */
  const post = (path, body, length = Buffer.byteLength(body)) =>
    ask(`POST ${path} HTTP/1.1\r\n${own}Content-Type: application/json\r\nContent-Length: ${length}\r\n\r\n${body}`);

  assert.match(await ask(`GET / HTTP/1.1\r\n${own}\r\n`), /^HTTP\/1.1 200.*default-src 'self'/s);
  assert.match(await ask(`GET /events HTTP/1.1\r\nHost: ${url.host}\r\n\r\n`), /^HTTP\/1.1 403/);
  assert.match(await ask(`GET /../CMakeLists.txt HTTP/1.1\r\n${own}\r\n`), /^HTTP\/1.1 404/);
  assert.match(await ask(`DELETE / HTTP/1.1\r\n${own}\r\n`), /^HTTP\/1.1 405/);
  assert.doesNotMatch(await ask(`GET / HTTP/1.1\r\n${own}X: ${"x".repeat(100_000)}\r\n\r\n`), /^HTTP\/1.1 200/);
  assert.match(await post("/heal", "", 1e9), /^HTTP\/1.1 413/);
  assert.match(await post("/heal", "[".repeat(16_000)), /^HTTP\/1.1 400/);
  for (const [path, body] of [
    ["/strike", {}], ["/strike", { action: "cut", where: 7 }], ["/strike", { action: "disk", where: "n1" }],
    ["/strike", { action: "kill", where: "n9" }], ["/strike", { action: "kill", where: 'n1"\n[[step]]' }],
    ["/strike", { action: "delay", where: "n1 / n1", by: "1s" }], ["/heal", { troubles: 1 }], ["/settings", { rate: 1e300 }],
    ["/settings", { keyspace: "bank", read: "any" }], ["/why", { keyspace: "bank", node: "n1", second: -5 }],
    ["/copies", { keyspace: "none", key: "k" }], ["/key", { keyspace: "bank", key: "k", node: "n7", level: "one" }],
    ["/key", { keyspace: "bank", key: "lab/cart:1", node: "n1", level: "one", value: "of a stranger" }],
    ["/play", { name: "C1" }], ["/down", {}], ["/node", { node: "n9" }], ["/score", { choices: 7 }], ["/advance", { by: 1 }],
  ]) assert.match(await post(String(path), JSON.stringify(body)), /\{"failed":"Not done: /, `${path} ${JSON.stringify(body)}`);

  const [unfinished, withoutBody] = await Promise.all([ask("GET / HTTP/1.1\r\n"), post("/heal", "{", 2)]);
  assert.doesNotMatch(unfinished, /^HTTP\/1.1 200/);
  assert.match(withoutBody, /^HTTP\/1.1 408/);

  // A byte now and then must not keep a thread either.
  await Promise.all(["GET / HTTP/1.1\r\nX: ", `POST /heal HTTP/1.1\r\n${own}Content-Type: application/json\r\nContent-Length: 999\r\n\r\n`].map((begin) => {
    const socket = open(begin).resume();
    const drip = setInterval(() => socket.write(" "), 500);
    return new Promise((resolve) => socket.on("close", resolve)).then(() => clearInterval(drip));
  }));

  const streams = Array.from({ length: 16 }, () => open(`GET /events HTTP/1.1\r\n${own}\r\n`));
  await Promise.all(streams.map((stream) => once(stream, "readable"))); // and nobody reads them
  assert.match(await ask(`GET /events HTTP/1.1\r\n${own}\r\n`), /^HTTP\/1.1 503/);
  assert.match(await post("/strike", '{"action":"pause","where":"n2"}'), /rift cluster pause n2/);
});

test("a tab's experiment gives its history in `rift chaos run`, and a ninth tab ends the first", async (t) => {
  const { url, cwd } = await startLab(t, ["lab", "--on", "sim"]);
  const { origin } = new URL(url);
  const cookie = (await fetch(url, { redirect: "manual" })).headers.get("set-cookie")?.split(";")[0] ?? "";
  const post = async (name = "", body = {}, tab = 0) => {
    const headers = { cookie, origin, "Content-Type": "application/json", "X-Lab-Tab": String(tab) };
    return (await fetch(`${origin}/${name}`, { method: "POST", headers, body: JSON.stringify(body) })).json();
  };
  const completions = (text = "") => text.trim().split("\n").map((line) => JSON.parse(line))
    .filter((it) => it.type !== "invoke" && it.process !== "nemesis").map((it) => ({ ...it, index: 0, process: 0, side: "" }));
  await post("open", { link: { seed: 7, at: 1e6 } });
  await post("strike", { action: "cut", where: "leader / rest" });
  await post("advance", { by: 2e6 });
  writeFileSync(`${cwd}/saved.toml`, (await post("experiment")).text);
  shell("rift chaos run saved.toml --on sim --out run", cwd);
  const seen = completions((await post("history")).text);
  assert.ok(seen.length > 500);
  assert.deepEqual(completions(readFileSync(`${cwd}/run/history.jsonl`, "utf8")).slice(0, seen.length), seen);

  for (let tab = 1; tab <= 8; tab++) assert.equal((await post("advance", { by: 0 }, tab)).sim.now, 0);
  assert.match((await post("advance", { by: 0 })).failed, /at most 8 tabs/);
});
