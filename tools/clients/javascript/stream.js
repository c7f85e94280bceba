// Reads Server-Sent Events, and resumes them at another node after a failure.
import { Json } from "./bodies.js";
import { BelfryError, refusal, unreachable } from "./errors.js";
import { Watchdog, backoffMs, jitteredMs, sleep } from "./timing.js";

const HEARTBEAT_MS = 15_000;

async function open(node, target, headers, watchdog) {
  let response, bytes;
  try {
    response = await watchdog.guard(fetch(node + target, { headers, redirect: "manual", signal: watchdog.signal }));
    if (response.ok) return response.body.getReader();
    bytes = new Uint8Array(await watchdog.guard(response.arrayBuffer()));
  } catch (error) {
    throw unreachable(node, error);
  }
  throw refusal({ status: response.status, headers: response.headers, bytes });
}

/** Yields each block as an object of its fields; a comment has the name "". Ends when the connection does. */
async function* blocks(reader, watchdog, idleMs) {
  const decoder = new TextDecoder();
  let rest = "";
  for (;;) {
    watchdog.arm(idleMs);
    const { done, value } = await watchdog.guard(reader.read()).catch(() => ({ done: true }));
    watchdog.disarm(); // the consumer may take its time
    if (done) return;
    const texts = (rest + decoder.decode(value, { stream: true })).split("\n\n");
    rest = texts.pop();
    for (const text of texts) {
      yield Object.fromEntries(text.split("\n").map(line => /^([^:]*):? ?(.*)$/s.exec(line).slice(1)));
    }
  }
}

export async function* events(transport, credentials, { cursor, channels, onCursor, idleMs, signal } = {}) {
  const target = "/v1/events" + (channels?.length ? `?channels=${channels.map(encodeURIComponent)}` : "");
  const isReady = node => transport.exchange(node, { target: "/readyz", signal }).then(() => true, () => false);
  for (let failures = 0; !signal?.aborted; failures++) {
    const watchdog = new Watchdog(signal);
    let node, reader, pauseMs = 0;
    try {
      reader = await credentials.authorized(headers => {
        node = transport.current;
        watchdog.arm(transport.timeoutMs);
        return open(node, target, { ...headers, ...(cursor && { "Last-Event-ID": cursor }) }, watchdog);
      }, { signal }).catch(error => {
        if (signal?.aborted) return;
        if (!(error instanceof BelfryError && error.transient)) throw error;
        pauseMs = jitteredMs(error.retryAfterMs);
      });
      if (reader) await transport.discover(node, { signal });
      for await (const block of reader ? blocks(reader, watchdog, idleMs ?? HEARTBEAT_MS + transport.timeoutMs) : []) {
        if (block.event === "stream.end" || signal?.aborted) break;
        // A node that is cut off from the others sends heartbeats, but no events.
        if ("" in block && transport.nodes.length > 1 && !await isReady(node)) break;
        if (block.event && block.event !== "stream.position") {
          failures = 0;
          yield { event: block.event, data: Json.parse(block.data), cursor: block.id };
        }
        if (block.id) {
          cursor = block.id;
          await onCursor?.(cursor);
        }
      }
    } finally {
      reader?.cancel().catch(() => {});
      watchdog.close();
    }
    if (signal?.aborted) return;
    transport.leave(node);
    await sleep(Math.max(pauseMs, backoffMs(failures)), signal);
  }
}
