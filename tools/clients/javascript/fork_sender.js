// Sends a worker's forks, so that a step which has succeeded does not run again.
// python/belfry_client/fork_sender.py has the same rules.
//
// While the cluster cannot take a fork, the job keeps its lease, and the fork is repeated. If the job leaves the worker
// without an `ok`, its fork is kept, and is sent when the job returns at the same step.
//
// Room in the worker's own topic may come only from jobs that this worker has yet to receive. So a fork that waits for
// it frees its slot. Where that is not enough, the job is released for a while.
import { BelfryError, isForeign } from "./errors.js";
import { jitteredMs, sleep } from "./timing.js";

const KEPT_MAX = 2_000, KEPT_BYTES_MAX = 32 * 1024 * 1024; // the oldest is forgotten, and its step may run again
const PAUSE_MS = 100, PAUSE_MS_MAX = 1_000;
const RELEASE_MS = 5_000, RELEASE_MS_MAX = 80_000;
const FREED_SLOTS_MAX = 100;

export class ForkSender {
  #group;
  #worker;
  #kept = new Map(); // by the job's id, oldest first
  #keptBytes = 0;
  #slotless = new Set();

  /** `worker` has report(error, job), wake(), mayWait(ms) and sizeOf(value). */
  constructor(group, worker) {
    this.#group = group;
    this.#worker = worker;
  }

  get freedSlots() {
    return this.#slotless.size;
  }

  /** The fork that this step has returned in an earlier delivery. A replay or a redrive has no higher attempt. */
  find(held) {
    const kept = this.#kept.get(held.id);
    if (kept && kept.publishedAt === held.publishedAt && kept.step === held.step && held.attempt >= kept.nextAttempt) {
      return kept.fork;
    }
    this.#forget(held.id);
  }

  /** Settles the job, or rejects with the error that should fail its attempt. */
  async send(held, fork, waitMs) {
    const { id, publishedAt, step, attempt } = held, releaseMs = this.#kept.get(id)?.releaseMs ?? RELEASE_MS;
    const kept = { fork, publishedAt, step, nextAttempt: attempt + 1, releaseMs, bytes: 0 };
    let isOver = false;
    this.#forget(id);
    this.#kept.set(id, kept);
    try {
      const result = await this.#repeat(held, fork, performance.now() + waitMs);
      isOver = result === "ok";
      if (!result) await this.#release(held, kept);
    } catch (error) {
      isOver = !(error instanceof BelfryError && (error.transient || isForeign(error)));
      throw error;
    } finally {
      this.#slotless.delete(held);
      if (this.#kept.get(id) === kept) {
        if (isOver) this.#forget(id);
        else this.#charge(kept);
      }
    }
  }

  /** Resolves to the result, or to nothing if the job should be released. */
  async #repeat(held, fork, until) {
    const mayBlockRoom = fork.children.some(child => (child?.topic ?? this.#group.topicName) === this.#group.topicName);
    let isHasty = mayBlockRoom, reported; // hasty: the transport does not retry, which would keep the slot
    for (let tries = 0; ; tries++) {
      const mayBeLate = held.cancellation?.code === "lease_lost" || performance.now() >= held.leaseEndsAt;
      try {
        const result = await this.#group.fork(held.receipt, fork, isHasty ? { retryForMs: 0 } : undefined);
        if (result === "gone" && mayBeLate) { // otherwise it is the response to a repeated request
          this.#worker.report(new Error("the lease was lost before the fork, so this step may run again"), held.job);
        }
        return result;
      } catch (error) {
        if (!(error?.transient || error?.code === "upgrading" || error?.status === 404)) throw error;
        const isFull = error.code === "topic_full";
        if (isHasty && error.transient && !isFull) {
          isHasty = false;
          continue;
        }
        if (isFull && performance.now() >= until) throw error;
        if (reported !== error.code) this.#worker.report(error, held.job);
        reported = error.code;
        const pauseMs = jitteredMs(Math.min(Math.max(PAUSE_MS * 2 ** tries, error.retryAfterMs), PAUSE_MS_MAX));
        const blocksRoom = error.status === 507 || (isFull && mayBlockRoom);
        if (!error.transient || performance.now() >= until || !this.#worker.mayWait(pauseMs)) return;
        if (blocksRoom && !await this.#freeSlot(held)) return;
        await sleep(pauseMs);
      }
    }
  }

  async #freeSlot(held) {
    if (await this.#group.limitsJobsInFlight().catch(() => false)) return false; // the next try checks again
    if (!this.#slotless.has(held) && this.freedSlots >= FREED_SLOTS_MAX) return false;
    this.#slotless.add(held);
    this.#worker.wake();
    return true;
  }

  /** The delay grows, because released jobs return ahead of the children that they wait for. */
  async #release(held, kept) {
    const delayMs = kept.releaseMs;
    kept.nextAttempt = held.attempt;
    kept.releaseMs = Math.min(2 * delayMs, RELEASE_MS_MAX);
    await this.#group.release([held.receipt], delayMs).catch(error => void this.#worker.report(error, held.job));
  }

  #charge(kept) {
    kept.bytes = this.#worker.sizeOf({ children: kept.fork.children, data: kept.fork.data });
    this.#keptBytes += kept.bytes;
    while (this.#kept.size > KEPT_MAX || this.#keptBytes > KEPT_BYTES_MAX) this.#forget(this.#kept.keys().next().value);
  }

  #forget(id) {
    this.#keptBytes -= this.#kept.get(id)?.bytes ?? 0;
    this.#kept.delete(id);
  }
}
