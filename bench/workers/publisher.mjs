// For workloads/workers.py: concurrent callers publish for so many seconds, after one that is not measured.
// $CLIENTS is a tools/clients folder.
//   belfry PORT TOPIC TOKEN SECONDS CALLERS
//   bullmq PORT QUEUE NODE_MODULES SECONDS CALLERS
import { randomBytes } from "node:crypto";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";

const BODY_BYTES = 200, TEXTS = 1000, WARM_UP_MS = 1000;
const [mode, port, name, access, ...numbers] = process.argv.slice(2), [seconds, callers] = numbers.map(Number);
const texts = Array.from({ length: TEXTS }, () => randomBytes(BODY_BYTES / 2).toString("hex"));

async function measure(publish) {
  let started = 0, total = 0, isOver = false;
  const read = () => ({ total, ms: performance.now(), ...process.cpuUsage() });
  const loops = Promise.all(Array.from({ length: callers }, async () => {
    for (; !isOver; total++) await publish({ number: started, text: texts[started++ % TEXTS] });
  }));
  const first = await sleep(WARM_UP_MS).then(read), last = await sleep(1000 * seconds).then(read);
  isOver = true;
  await loops;
  console.log(JSON.stringify({ total, messages: last.total - first.total, seconds: (last.ms - first.ms) / 1000,
    cpu_seconds: (last.user + last.system - first.user - first.system) / 1e6 }));
}

if (mode === "belfry") {
  const { Belfry } = await import(`${process.env.CLIENTS}/javascript/index.js`);
  const belfry = new Belfry({ nodes: `http://127.0.0.1:${port}`, key: access });
  await measure(body => belfry.publish(name, body));
} else {
  const { Queue } = createRequire(`${access}/`)("bullmq");
  const queue = new Queue(name, { connection: { host: "127.0.0.1", port: Number(port) } });
  await measure(body => queue.add("job", body));
  await queue.close();
}
