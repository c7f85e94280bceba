// Sends a worker's forks, so that a step which has succeeded does not run again.
// python/belfry_client/fork_sender.py has the same rules.
//
// While the cluster cannot take a fork, the job keeps its lease, and the fork is repeated. If the job leaves the worker
// without an `ok`, its fork is kept, and is sent when the job returns at the same step.
//
// Room in any topic may come only from jobs that this worker has yet to receive. So a fork that waits for room frees
// its slot. Where that is not enough, the job is released for a while. Its step then runs again if another worker gets
// it, or if its fork is forgotten. So the job keeps its slot, as back-pressure, until waiting has proved useless.
import { BelfryError, isForeign } from "./errors.js";
import { jitteredMs, sleep } from "./timing.js";

const KEPT_MAX = 2_000, KEPT_BYTES_MAX = 32 * 1024 * 1024; // the oldest is forgotten, and its step may run again
const PAUSE_MS = 100, PAUSE_MS_MAX = 1_000;
const QUIET_TRIES = 10; // a failover or a short rate limit is not reported
const RELEASE_MS = 5_000, RELEASE_MS_MAX = 80_000;
const FREED_SLOTS_MAX = 100;
const STALL_MS = 2_000, LONG_STALL_MS = 30_000; // without room for any waiting fork; the second if no more can be kept

export class ForkSender {
  #group;
  #worker;
  #kept = new Map(); // by the job's id, oldest first
  #keptBytes = 0;
  #slotless = new Set();
  #stalledSince; // the first refusal since a waiting fork has found room

  /** `worker` has report(error, job), wake(), mayWait(ms), hasDeadline() and sizeOf(value). */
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
    const hasWaited = releaseMs > RELEASE_MS;
    const kept = { fork, publishedAt, step, nextAttempt: attempt + 1, releaseMs, hasWaited, bytes: 0 };
    let isOver = false;
    this.#forget(id);
    this.#kept.set(id, kept);
    try {
      const result = await this.#repeat(held, kept, performance.now() + waitMs);
      isOver = result === "ok";
      if (isOver && kept.hasWaited) this.#stalledSince = undefined;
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

  /** Resolves to the result, or to nothing if the job should be released. The transport's retries notice no stop and
   * free no slot, so only a stop's last try has them. */
  async #repeat(held, kept, until) {
    let isLast = false, reported;
    for (let tries = 0; ; tries++) {
      const mayBeLate = held.cancellation?.code === "lease_lost" || performance.now() >= held.leaseEndsAt;
      try {
        const result = await this.#group.fork(held.receipt, kept.fork, isLast ? undefined : { retryForMs: 0 });
        if (result === "gone" && mayBeLate) { // otherwise it is the response to a repeated request
          this.#worker.report(new Error("the lease was lost before the fork, so this step may run again"), held.job);
        }
        return result;
      } catch (error) {
        if (!(error?.transient || error?.code === "upgrading" || error?.status === 404)) throw error;
        const isFull = error.code === "topic_full", lacksRoom = isFull || error.status === 507;
        if (isFull && performance.now() >= until) throw error;
        const mayBeGone = lacksRoom && performance.now() >= held.leaseEndsAt; // a node checks the room first
        const givesUp = isLast || mayBeGone || !error.transient || performance.now() >= until;
        if (reported !== error.code && (givesUp || lacksRoom || tries >= QUIET_TRIES)) {
          this.#worker.report(error, held.job);
          reported = error.code;
        }
        if (isFull) {
          kept.hasWaited = true;
          this.#stalledSince ??= performance.now();
        }
        if (givesUp) return;
        if (lacksRoom && !await this.#freeSlot(held) && (!isFull || await this.#shouldRelease(kept))) return;
        if (await this.#pause(error, tries)) continue;
        if (lacksRoom || (error.status === 429 && this.#worker.hasDeadline())) return;
        isLast = true;
      }
    }
  }

  /** Resolves to false as soon as a stop leaves no time for the pause. */
  async #pause({ status, retryAfterMs }, tries) {
    const backoffMs = Math.min(Math.max(PAUSE_MS * 2 ** tries, retryAfterMs), PAUSE_MS_MAX);
    for (let left = jitteredMs(Math.max(backoffMs, status === 429 ? retryAfterMs : 0)); left > 0; left -= PAUSE_MS) {
      if (!this.#worker.mayWait(left)) return false;
      await sleep(Math.min(left, PAUSE_MS));
    }
    return true;
  }

  async #freeSlot(held) {
    if (await this.#group.limitsJobsInFlight().catch(() => false)) return false; // the next try checks again
    if (!this.#slotless.has(held) && this.freedSlots >= FREED_SLOTS_MAX) return false;
    this.#slotless.add(held);
    this.#worker.wake();
    return true;
  }

  /** For a job that waits for room, and cannot free its slot. A step that may run again is the price of progress only
   * where parents take the room, since their children may be behind this job. */
  async #shouldRelease(kept) {
    const stalledMs = performance.now() - (this.#stalledSince ?? Infinity);
    if (kept.releaseMs > RELEASE_MS) return true; // it has been released before
    if (stalledMs < STALL_MS) return false;
    if (this.#kept.size <= KEPT_MAX && this.#keptBytes + this.#sizeOf(kept) <= KEPT_BYTES_MAX) return true;
    if (stalledMs < LONG_STALL_MS || !await this.#group.mayHaveParentsAt(kept.fork).catch(() => false)) return false;
    kept.releaseMs = RELEASE_MS_MAX;
    return true;
  }

  #sizeOf({ fork: { children, data } }) {
    return this.#worker.sizeOf({ children, data });
  }

  /** The delay grows, because released jobs return ahead of the children that they wait for. */
  async #release(held, kept) {
    const delayMs = kept.releaseMs;
    kept.nextAttempt = held.attempt;
    kept.releaseMs = Math.min(2 * delayMs, RELEASE_MS_MAX);
    await this.#group.release([held.receipt], delayMs).catch(error => void this.#worker.report(error, held.job));
  }

  #charge(kept) {
    kept.bytes = this.#sizeOf(kept);
    this.#keptBytes += kept.bytes;
    while (this.#kept.size > KEPT_MAX || this.#keptBytes > KEPT_BYTES_MAX) this.#forget(this.#kept.keys().next().value);
  }

  #forget(id) {
    this.#keptBytes -= this.#kept.get(id)?.bytes ?? 0;
    this.#kept.delete(id);
  }
}
