// For scripts/bench_scripts: add_bulk.js PORT DB. For each line "LIBRARY QUEUE JOBS" of its input, it
// adds the jobs in one call, and prints "ok" or the error. BullMQ sends a pipeline, and Bull a MULTI.
import { createInterface } from "node:readline";
import Bull from "bull";
import { Queue } from "bullmq";

const connection = { host: "127.0.0.1", port: Number(process.argv[2]), db: Number(process.argv[3]) };

for await (const line of createInterface({ input: process.stdin })) {
  const [library, name, count] = line.split(" ");
  const queue = library === "bull" ? new Bull(name, { redis: connection }) : new Queue(name, { connection });
  const jobs = [...Array(Number(count)).keys()].map((number) => ({ name: "double", data: { number } }));
  try {
    await queue.addBulk(jobs);
    console.log((await queue.getWaitingCount()) === jobs.length ? "ok" : "jobs are missing");
  } catch (error) {
    console.log(String(error).split("\n")[0]);
  }
  await queue.close();
}
