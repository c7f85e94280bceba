// Waits and timeouts that an AbortSignal can end.
import { BelfryError } from "./errors.js";

const TIMER_MS_MAX = 2 ** 31 - 1; // a longer timer would fire at once

export function later(action, ms) {
  return setTimeout(action, Math.min(Math.max(Math.ceil(ms), 0), TIMER_MS_MAX));
}

export function requireMs(name, value) {
  if (typeof value !== "number" || !(value >= 0)) throw new RangeError(`${name} must be a number of milliseconds`);
  return value;
}

export function timedOut(ms) {
  return new Error(`timed out after ${Math.round(ms)} ms`);
}

/** The error of a call whose deadline has passed before it was sent. */
export function tooLate(detail) {
  const error = new BelfryError(0, { code: "unreachable", detail: `the deadline has passed: ${detail}` });
  return Object.assign(error, { uncertain: false });
}

/** Settles like `promise`, unless the signal aborts or the time `endsAt` comes first. */
export async function within(promise, { signal, endsAt = Infinity } = {}, detail) {
  const watchdog = new Watchdog(signal);
  if (endsAt < Infinity) watchdog.arm(endsAt - performance.now());
  try {
    return await watchdog.guard(promise);
  } catch (error) {
    signal?.throwIfAborted();
    throw watchdog.signal.aborted ? tooLate(detail) : error;
  } finally {
    watchdog.release();
  }
}

/** Resolves after `ms`, or as soon as the signal aborts. */
export function sleep(ms, signal) {
  return new Promise(resolve => {
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = later(end, signal?.aborted ? 0 : ms);
    signal?.addEventListener("abort", end);
  });
}

/** The pause after so many failures in a row: exponential, with jitter, at most two seconds. */
export function backoffMs(failures) {
  return Math.min(25 * 2 ** failures, 2000) * (0.5 + Math.random() / 2);
}

/** Adds up to half, as far as time is left, so that clients that were refused together do not return together. */
export function jitteredMs(retryAfterMs, leftMs = Infinity) {
  return retryAfterMs + Math.random() * Math.max(0, Math.min(retryAfterMs / 2, leftMs - retryAfterMs));
}

/** A signal that aborts with `parent`, or when the time given to `arm` has passed. */
export class Watchdog {
  #controller = new AbortController();
  #abort = () => this.#controller.abort();
  #parent;
  #timer;
  signal = this.#controller.signal;

  constructor(parent) {
    this.#parent = parent;
    if (parent?.aborted) this.#abort();
    parent?.addEventListener("abort", this.#abort);
  }

  arm(ms) {
    this.disarm();
    this.#timer = later(() => this.#controller.abort(timedOut(ms)), ms);
  }

  disarm() {
    clearTimeout(this.#timer);
  }

  /** Settles like `promise`, or rejects at the abort: Node's fetch does not always end a read that is aborted. */
  guard(promise) {
    return new Promise((resolve, reject) => {
      const abort = () => reject(this.signal.reason);
      if (this.signal.aborted) abort();
      this.signal.addEventListener("abort", abort);
      promise.then(resolve, reject).finally(() => this.signal.removeEventListener("abort", abort));
    });
  }

  release() {
    this.disarm();
    this.#parent?.removeEventListener("abort", this.#abort);
  }

  close() {
    this.release();
    this.#abort();
  }
}
