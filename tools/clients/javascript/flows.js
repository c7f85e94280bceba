// What a handler returns to fork, and how a parent reads its children's results.
import { OPTIONS, requireKnown } from "./options.js";

const FORK = Symbol.for("belfry.fork"); // registered, since a program may load both the module and the CommonJS build
const READERS = 8;
const LOSSES = {
  too_large: "it has more than 16 KiB",
  not_json: "it is not a JSON value that a node accepts",
  quota: "the topic's owner had reached the storage quota",
  disk_full: "the disk was full",
};

export class Fork {
  constructor(children = [], options = {}) {
    requireKnown("Fork", options, OPTIONS.fork);
    if (typeof children === "string" || !children?.[Symbol.iterator]) {
      throw new TypeError("Fork needs a list of children, such as [{ topic, body }]");
    }
    this.children = [...children];
    this.data = options.data;
    this.timeoutMs = options.timeoutMs;
  }

  get [FORK]() {
    return true;
  }
}

export const isFork = value => value?.[FORK] === true;

/** A topic that was created again may have another job under the child's id. */
async function readResult(api, parentId, { topic, group, id, state }) {
  if (state !== "done") return undefined;
  const job = id && await api.getJob({ topic, group, id }).catch(error => {
    if (error?.code !== "not_found") throw error;
  });
  if (job?.parent?.id !== parentId) {
    throw new Error(`the result of a child in ${topic} is no longer stored: set that topic's result_retention_ms`);
  }
  if (!job.result_lost) return job.result;
  const cause = LOSSES[job.result_lost] ?? job.result_lost;
  throw new Error(`the result of the child ${id} in ${topic} was not stored: ${cause}`);
}

export async function readChildResults(api, parentId, children = []) {
  const results = new Array(children.length);
  let next = 0;
  async function read() {
    for (let at = next++; at < children.length; at = next++) {
      results[at] = await readResult(api, parentId, children[at]);
    }
  }
  await Promise.all(Array.from({ length: READERS }, read)).finally(() => { next = children.length; });
  return results;
}
