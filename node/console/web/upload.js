/* Uploads files one after another, in parts whose size follows the speed of the link. */
import { backOff, call, random } from "./api.js"

const PART_BYTES_MIN = 128 * 1024, PART_BYTES_MAX = 2 * 1024 * 1024
const PART_MS = 5000 // a part should take so long, so a broken connection loses little
const STALLED_MS = 120000, ATTEMPTS = 10, FIRST_WAIT_MS = 150, LONGEST_WAIT_MS = 15000, RETRY_AFTER_MS_MAX = 60000

let partBytes = PART_BYTES_MAX, ceilingBytes = PART_BYTES_MAX, queue = Promise.resolve()

function resize(bytes) {
  partBytes = Math.max(PART_BYTES_MIN, Math.floor(Math.min(bytes, 2 * partBytes, ceilingBytes)))
}

/** As belfry takes it: no characters that cannot be seen, and not too long. */
const nameOf = file => file.name.replace(/\p{C}/gu, "").replace(/^(.{50}).*(.{10})$/u, "$1…$2") || "file"

async function attempt(method, path, part, headers, signal) {
  const ended = new AbortController(), end = () => ended.abort()
  const timer = setTimeout(end, STALLED_MS), began = performance.now()
  signal?.addEventListener("abort", end)
  try {
    const sent = await call(method, path, part, headers, { signal: ended.signal, mayRepeat: () => false })
    if (part.size >= PART_BYTES_MIN) resize(part.size * PART_MS / (performance.now() - began))
    return sent
  } finally {
    clearTimeout(timer)
    signal?.removeEventListener("abort", end)
  }
}

/** Counts attempts, not time: on a slow link the first failure alone can take a minute. */
async function sendPart(method, path, rest, signal) {
  const key = random()
  for (let failures = 0; ; failures++) {
    signal?.throwIfAborted()
    const part = rest.slice(0, partBytes), headers = method === "POST" ? { "Idempotency-Key": key + part.size } : {}
    try {
      return await attempt(method, path, part, headers, signal)
    } catch (problem) {
      signal?.throwIfAborted()
      // A response without a problem document is a proxy's.
      const exceedsProxy = problem.status === 413 && problem.code === "unreachable" && part.size > PART_BYTES_MIN
      const shrinks = exceedsProxy || [0, 408, 502, 504].includes(problem.status)
      const isPatient = failures + 1 < ATTEMPTS && !(problem.afterMs > RETRY_AFTER_MS_MAX)
      if (!isPatient || !(shrinks || problem.retryable)) throw problem
      if (exceedsProxy) ceilingBytes = part.size / 2
      if (shrinks) resize(partBytes / 4)
      await backOff(problem, Math.min(FIRST_WAIT_MS * 2 ** failures, LONGEST_WAIT_MS))
    }
  }
}

async function sendFile(file, channel, signal) {
  const about = new URLSearchParams({ channel, name: nameOf(file), size: file.size })
  let sent = await sendPart("POST", "/files?" + about, file, signal)
  try {
    while (sent.received !== undefined) {
      sent = await sendPart("PUT", `/files/${sent.id}?at=${sent.received}`, file.slice(sent.received), signal)
    }
  } catch (problem) {
    call("DELETE", "/files/" + sent.id).catch(() => {}) // else it counts against the quota for a day
    throw problem
  }
  return sent
}

/** Sends a file for a channel after the earlier ones, unless the signal aborts. Returns what belfry knows of it. */
export function upload(file, channel, signal) {
  const sent = queue.then(() => sendFile(file, channel, signal))
  queue = sent.catch(() => {})
  return sent
}
