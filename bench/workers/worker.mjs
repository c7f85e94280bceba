// For workloads/workers.py: runs a worker until it has finished so many jobs, and prints what that took.
// $CLIENTS is a tools/clients folder. The first $WARM_UP_JOBS jobs are not measured.
//   belfry PORT TOPIC TOKEN JOBS CONCURRENCY
//   bullmq PORT QUEUE NODE_MODULES JOBS CONCURRENCY
//   fill   PORT QUEUE NODE_MODULES JOBS             adds BullMQ's jobs
import { randomBytes } from "node:crypto";
import { createRequire } from "node:module";

const BATCH = 1000, BODY_BYTES = 200;
const [mode, port, name, access, ...numbers] = process.argv.slice(2), [jobs, concurrency] = numbers.map(Number);
const warmUp = Number(process.env.WARM_UP_JOBS), connection = { host: "127.0.0.1", port: Number(port) };
const bullmq = () => createRequire(`${access}/`)("bullmq");

function clocks() {
  const { user, system } = process.cpuUsage();
  return { seconds: performance.now() / 1000, cpu: (user + system) / 1e6 };
}

/** `start` takes the handler, and returns a function that stops the worker once its jobs are settled. */
async function measure(start) {
  let count = 0, began, stop;
  await new Promise(resolve => {
    stop = start(async () => {
      if (++count === warmUp) began = clocks();
      if (count === jobs) resolve();
    });
  });
  const { seconds, cpu } = clocks();
  await stop();
  console.log(JSON.stringify({ jobs: jobs - warmUp, seconds: seconds - began.seconds, cpu_seconds: cpu - began.cpu }));
}

if (mode === "belfry") {
  const { Belfry } = await import(`${process.env.CLIENTS}/javascript/index.js`);
  await measure(handler => {
    const worker = new Belfry({ nodes: `http://127.0.0.1:${port}`, key: access })
      .worker(name, "g", handler, { concurrency });
    worker.run();
    return () => worker.stop();
  });
} else if (mode === "bullmq") {
  await measure(handler => {
    const worker = new (bullmq().Worker)(name, handler, { connection, concurrency });
    return () => worker.close();
  });
} else {
  const queue = new (bullmq().Queue)(name, { connection });
  const job = () => ({ name: "job", data: { text: randomBytes(BODY_BYTES / 2).toString("hex") } });
  for (let added = 0; added < jobs; added += BATCH) await queue.addBulk(Array.from({ length: BATCH }, job));
  await queue.close();
}
