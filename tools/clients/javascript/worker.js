// The queue worker: receives messages, runs a handler for each, extends their leases, and settles them.
import { jitteredMs, sleep } from "./timing.js";

const POLL_MS = 2_000; // a stop waits for the poll: to abort it could strand messages until their leases end
const RETRY_MS = 1_000, LEASE_MS_MIN = 1_000, BATCH_MAX = 1_000, REASON_BYTES = 1_024;

function reasonOf(error) {
  const bytes = new TextEncoder().encode(String(error).replaceAll("\0", " ")).subarray(0, REASON_BYTES);
  return new TextDecoder().decode(bytes, { stream: true }) || undefined; // drops a character that is cut
}

/** Takes a handler, or its result: a wrapper hides that it is a generator. */
function refuseGenerator(value) {
  if (/^(Async)?Generator(Function)?$/.test(value?.[Symbol.toStringTag])) {
    throw new TypeError("the handler cannot be or return a generator: calling one does not run its code");
  }
}

export class Worker {
  #api;
  #timeoutMs;
  #place;
  #handler;
  #options;
  #stopping = new AbortController();
  #running;
  #held = new Map(); // by receipt: the promise that the message is settled
  #wake = () => {};
  #acks = [];
  #acking = false;

  constructor(api, timeoutMs, topic, group, handler, options = {}) {
    const { concurrency = 1, onError = (error, job) => console.error(`belfry: ${job?.id ?? topic}:`, error) } = options;
    if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > BATCH_MAX) {
      throw new RangeError(`concurrency must be an integer from 1 to ${BATCH_MAX}`);
    }
    refuseGenerator(handler);
    this.#api = api;
    this.#timeoutMs = timeoutMs;
    this.#place = { topic, group };
    this.#handler = handler;
    this.#options = { ...options, concurrency, onError };
  }

  run() {
    return this.#running ??= this.#run();
  }

  async stop() {
    this.#stopping.abort();
    await this.#running?.catch(() => {}); // run() reports it
  }

  async #run() {
    const options = this.#options, finished = new AbortController();
    const topic = await this.#persist(() => this.#api.getTopic({ topic: this.#place.topic }, { retryForMs: POLL_MS }));
    if (!topic) return;
    options.visibilityMs = Math.max(options.visibilityMs ?? topic.visibility_ms, LEASE_MS_MIN);
    options.backoffMs ??= topic.backoff_ms || 1_000;
    options.backoffMaxMs ??= topic.backoff_max_ms || 600_000;
    const extending = this.#extendLeases(finished.signal);
    try {
      while (!this.#stopping.signal.aborted) {
        if (this.#held.size < options.concurrency) await this.#persist(() => this.#receive());
        else await new Promise(resolve => { this.#wake = resolve; });
      }
    } finally {
      await Promise.all(this.#held.values());
      finished.abort();
      await extending;
    }
  }

  /** Repeats a call through outages, and until the topic exists. Returns nothing if the worker stops first. */
  async #persist(call) {
    while (!this.#stopping.signal.aborted) {
      try {
        return await call();
      } catch (error) {
        if (!error.transient && error.status !== 404) throw error;
        this.#report(error);
        await sleep(jitteredMs(Math.max(RETRY_MS, error.retryAfterMs)), this.#stopping.signal);
      }
    }
  }

  #report(error, job) {
    try {
      this.#options.onError(error, job);
    } catch (failure) {
      console.error("belfry: onError failed:", failure);
    }
  }

  async #receive() {
    const { concurrency, visibilityMs } = this.#options;
    const body = { max: concurrency - this.#held.size, wait_ms: POLL_MS, visibility_ms: visibilityMs };
    const { messages } = await this.#api.receiveMessages({ ...this.#place, body }, { retryForMs: POLL_MS });
    for (const job of messages) {
      const receipt = job.receipt;
      this.#held.set(receipt, this.#process(job).catch(error => this.#report(error, job)).finally(() => {
        this.#held.delete(receipt);
        this.#wake();
      }));
    }
  }

  async #process(job) {
    const { receipt, attempt } = job;
    try {
      refuseGenerator(await this.#handler(job));
    } catch (error) {
      this.#report(error, job);
      return this.#nack(receipt, attempt, reasonOf(error));
    }
    const result = await new Promise((resolve, reject) => {
      this.#acks.push({ receipt, resolve, reject });
      if (!this.#acking) this.#sendAcks();
    });
    if (result === "gone") throw new Error("the lease was lost before the acknowledgement, so the job may run again");
  }

  /** One request at a time carries all acknowledgements that are waiting. */
  async #sendAcks() {
    this.#acking = true;
    await sleep(0); // for the handlers that end in the same turn
    while (this.#acks.length > 0) {
      const batch = this.#acks.splice(0), body = { receipts: batch.map(ack => ack.receipt) };
      await this.#api.ackMessages({ ...this.#place, body }).then(
        ({ results }) => batch.forEach((ack, i) => ack.resolve(results[i])),
        error => batch.forEach(ack => ack.reject(error)));
    }
    this.#acking = false;
  }

  async #nack(receipt, attempt, reason) {
    const { backoffMs, backoffMaxMs } = this.#options;
    const body = { receipts: [receipt], delay_ms: Math.min(backoffMs * 2 ** Math.min(attempt - 1, 40), backoffMaxMs) };
    try {
      await this.#api.nackMessages({ ...this.#place, body: { ...body, reason } });
    } catch (error) {
      if (error.code !== "upgrading" && error.status !== 422) throw error;
      await this.#api.nackMessages({ ...this.#place, body }); // older nodes keep no reason
    }
  }

  /** Every third of a lease. A request gets no longer than that, so that another node is tried in time. */
  async #extendLeases(finished) {
    const { visibilityMs } = this.#options, everyMs = visibilityMs / 3;
    const limits = { timeoutMs: Math.min(everyMs, this.#timeoutMs), retryForMs: 2 * everyMs, signal: finished };
    for (await sleep(everyMs, finished); !finished.aborted; await sleep(everyMs, finished)) {
      if (this.#held.size === 0) continue;
      const body = { receipts: [...this.#held.keys()], visibility_ms: visibilityMs };
      await this.#api.extendMessages({ ...this.#place, body }, limits).catch(error => {
        if (!finished.aborted) this.#report(error);
      });
    }
  }
}
