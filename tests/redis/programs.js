// Programs with default settings: programs.js NAME ROLE. A job appends its number to the file `ran`.
import assert from "node:assert";
import { appendFileSync } from "node:fs";
import Bull from "bull";
import { Queue, QueueEvents, Worker } from "bullmq";

const [name, role] = process.argv.slice(2);
const url = process.env.REDIS_URL;
assert.ok(url, "set REDIS_URL");
const connection = { url };
const numbers = [...Array(Number(process.env.JOBS)).keys()];

/** @param {{data: {number: number}}} job */
async function double(job) {
  appendFileSync("ran", `${job.data.number}\n`);
  return 2 * job.data.number;
}

if (role === "worker") {
  if (name === "bull") new Bull(name, url).process("double", double);
  else new Worker(name, double, { connection });
} else {
  const queue = name === "bull" ? new Bull(name, url) : new Queue(name, { connection });
  const events = name === "bull" ? null : new QueueEvents(name, { connection });
  const jobs = [];
  for (const number of numbers) jobs.push(await queue.add("double", { number }));
  for (const job of jobs) {
    const result = "finished" in job ? job.finished() : events && job.waitUntilFinished(events);
    assert.equal(await result, 2 * job.data.number);
  }
  process.exit(0);
}
