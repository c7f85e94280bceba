// Lets a suspect, a job that may be what crashes the process, run alone among all workers of that process.
// python/belfry_client/isolation.py has the same rules.
//
// A worker that gets a suspect becomes the owner, until one of its receives brings none. Meanwhile the other workers
// do not receive, and give back what their polls still bring. A suspect may wait for one of their jobs, so after
// EXCLUSION_MS they run ordinary jobs again. Invariant: two suspects never run together. A crash may make another job
// a suspect, but then costs it no further attempt.

const EXCLUSION_MS = 60_000;

/** A member has wake(), isBusy() for jobs that run or are about to, and hasJobsInTransit(). */
class Isolation {
  #members = new Set();
  #owner;
  #until = 0;

  join(member) {
    this.#members.add(member);
  }

  leave(member) {
    this.#members.delete(member);
    this.release(member);
    this.notifyOwner(member);
  }

  claim(member) {
    this.#owner = member;
    this.#until = performance.now() + EXCLUSION_MS;
  }

  release(member) {
    if (this.#owner !== member) return;
    this.#owner = undefined;
    for (const other of this.#members) other.wake();
  }

  /** The member's state may have changed. */
  notifyOwner(member) {
    if (this.#owner !== member) this.#owner?.wake();
  }

  hasOtherOwner(member) {
    return this.#owner !== undefined && this.#owner !== member;
  }

  /** The time from which the member may take ordinary jobs. */
  excludesUntil(member) {
    return this.hasOtherOwner(member) ? this.#until : 0;
  }

  isBusy() {
    return [...this.#members].some(member => member.isBusy());
  }

  othersHaveJobsInTransit(member) {
    return [...this.#members].some(other => other !== member && other.hasJobsInTransit());
  }
}

// Registered, since a program may load both the module and the CommonJS build.
export const isolation = globalThis[Symbol.for("belfry.isolation")] ??= new Isolation();
