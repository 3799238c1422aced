// The Redis clients of npm, with their default options. The Python tests run this program.
//   node clients.js PACKAGE tour PORT OTHER_PORT   uses each feature once; prints the protocol
//   node clients.js PACKAGE count PORT             answers each line "incr KEY", as redis-cli does
import assert from "node:assert/strict";
import { createInterface } from "node:readline";

const [name, task, port, otherPort] = process.argv.slice(2);
const library = await import(name);
const isIoredis = name.startsWith("ioredis");

/** @param {string} at @param {string} [user] */
const url = (at, user) => `redis://${user ? `${user}:any@` : ""}127.0.0.1:${at}`;

/** @param {string} text */
const key = (text) => `${name}:${text}`;

/** @param {string} address @returns {import("ioredis").Redis} */
const openIoredis = (address) => new library.default(address);

/** @param {string} address @returns {import("redis").RedisClientType} */
const openNodeRedis = (address) => library.createClient({ url: address });

/** @param {() => Promise<unknown>} read */
async function untilGone(read) {
  while ((await read()) !== null) await new Promise((resolve) => setTimeout(resolve, 20));
}

async function tourIoredis() {
  const client = openIoredis(url(port));
  assert.equal(await client.set(key("brief"), "x", "PX", 100), "OK");
  assert.equal(await client.set(key("text"), "grüß", "EX", 1000), "OK");
  assert.equal(await client.get(key("text")), "grüß");
  assert.ok((await client.ttl(key("text"))) > 900);
  await client.hset(key("hash"), { tea: 2 });
  assert.deepEqual(await client.hgetall(key("hash")), { tea: "2" });
  await client.zadd(key("board"), 1.5, "ada");
  assert.equal(await client.zscore(key("board"), "ada"), "1.5");

  const sums = Array.from({ length: 200 }, (_, i) => [null, i + 1]);
  assert.deepEqual(await client.pipeline(sums.map(() => ["incr", key("sum")])).exec(), sums);
  assert.deepEqual(await client.multi().decr(key("sum")).get(key("sum")).exec(), [[null, 199], [null, "199"]]);

  const [byNumber, byName] = [openIoredis(`${url(port)}/1`), openIoredis(url(port, "lww"))];
  await byNumber.set(key("text"), "ap");
  assert.equal(await byName.get(key("text")), "ap");
  assert.equal(await client.get(key("text")), "grüß");
  await assert.rejects(byName.setnx(key("text"), "x"), /UNSUPPORTED SETNX/);

  const subscriber = openIoredis(url(otherPort));
  const heard = new Promise((resolve) => subscriber.once("message", (_, message) => resolve(message)));
  await subscriber.subscribe(key("news"));
  await client.publish(key("news"), "hello");
  assert.equal(await heard, "hello");

  await untilGone(() => client.get(key("brief")));
  console.log(await client.client("INFO"));
  await Promise.all([client, byNumber, byName, subscriber].map((each) => each.quit()));
}

async function tourNodeRedis() {
  const client = await openNodeRedis(url(port)).connect();
  assert.equal(await client.set(key("brief"), "x", { expiration: { type: "PX", value: 100 } }), "OK");
  assert.equal(await client.setEx(key("text"), 1000, "grüß"), "OK");
  assert.equal(await client.get(key("text")), "grüß");
  assert.ok((await client.ttl(key("text"))) > 900);
  await client.hSet(key("hash"), { tea: 2 });
  assert.deepEqual({ ...(await client.hGetAll(key("hash"))) }, { tea: "2" });
  await client.zAdd(key("board"), { score: 1.5, value: "ada" });
  assert.deepEqual(await client.zRangeWithScores(key("board"), 0, -1), [{ score: 1.5, value: "ada" }]);

  // The commands of one tick are pipelined.
  const sums = Array.from({ length: 200 }, (_, i) => i + 1);
  assert.deepEqual(await Promise.all(sums.map(() => client.incr(key("sum")))), sums);
  assert.deepEqual(await client.multi().decr(key("sum")).get(key("sum")).exec(), [199, "199"]);

  const byNumber = await openNodeRedis(`${url(port)}/1`).connect();
  const byName = await openNodeRedis(url(port, "lww")).connect();
  await byNumber.set(key("text"), "ap");
  assert.equal(await byName.get(key("text")), "ap");
  assert.equal(await client.get(key("text")), "grüß");
  await assert.rejects(byName.setNX(key("text"), "x"), /UNSUPPORTED SETNX/);

  const subscriber = await openNodeRedis(url(otherPort)).connect();
  const heard = new Promise((resolve, reject) => {
    subscriber.subscribe(key("news"), resolve).then(() => client.publish(key("news"), "hello")).catch(reject);
  });
  assert.equal(await heard, "hello");

  await untilGone(() => client.get(key("brief")));
  console.log(`resp=${(await client.clientInfo()).resp}`);
  await Promise.all([client, byNumber, byName, subscriber].map((each) => each.close()));
}

async function count() {
  const client = isIoredis ? openIoredis(url(port)) : await openNodeRedis(url(port)).connect();
  // Both libraries report each failed attempt to reconnect here. A command that fails is printed.
  /** @type {import("node:events").EventEmitter} */ (client).on("error", () => {});
  for await (const line of createInterface({ input: process.stdin })) {
    console.log(await client.incr(line.split(" ")[1]).then(String, (error) => `error: ${error.message}`));
  }
  process.exit(0);
}

await (task === "count" ? count() : isIoredis ? tourIoredis() : tourNodeRedis());
