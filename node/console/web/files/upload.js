/* Sends the outbox's files one after another, in parts whose size follows the speed of the link. An entry's `upload` is
 * how far it has come, so it continues after a reload. */
import { Problem, backOff, call, isTransient, newKey } from "../net/api.js"
import { blobOf, kinds, update } from "../offline/outbox.js"
import { thumbnailOf } from "./thumbnail.js"
import { say } from "../words.js"

const PART_BYTES_MIN = 128 * 1024, PART_BYTES_MAX = 2 * 1024 * 1024
const PART_MS = 5000 // a part should take so long, so a broken connection loses little
const STALLED_MS = 120000, ATTEMPTS = 4, FIRST_WAIT_MS = 150, RETRY_AFTER_MS_MAX = 60000
const THUMBNAIL_FROM_BYTES = 256 * 1024

let partBytes = PART_BYTES_MAX, ceilingBytes = PART_BYTES_MAX

function resize(bytes) {
  partBytes = Math.max(PART_BYTES_MIN, Math.floor(Math.min(bytes, 2 * partBytes, ceilingBytes)))
}

/** As belfry takes it: no characters that cannot be seen, and not too long. */
const nameOf = label => label.replace(/\p{C}/gu, "").replace(/^(.{50}).*(.{10})$/u, "$1…$2") || "file"

async function sendPart(method, path, rest, signal) {
  const keyBySize = {}, options = { signal, timeoutMs: STALLED_MS, mayRepeat: () => false }
  for (let failures = 0; ; failures++) {
    const part = rest.slice(0, partBytes)
    const headers = method === "POST" ? { "Idempotency-Key": keyBySize[part.size] ??= newKey() } : {}
    try {
      const began = performance.now(), sent = await call(method, path, part, headers, options)
      if (part.size >= PART_BYTES_MIN) resize(part.size * PART_MS / (performance.now() - began))
      return sent
    } catch (problem) {
      signal.throwIfAborted()
      // A response without a problem document is a proxy's.
      const exceedsProxy = problem.status === 413 && problem.code === "unreachable" && part.size > PART_BYTES_MIN
      if (exceedsProxy) ceilingBytes = part.size / 2
      if (exceedsProxy || [0, 408, 502, 504].includes(problem.status)) resize(partBytes / 4)
      const isPatient = failures + 1 < ATTEMPTS && !(problem.afterMs > RETRY_AFTER_MS_MAX)
      if (!exceedsProxy && !(isPatient && isTransient(problem))) throw problem
      await backOff(problem, FIRST_WAIT_MS * 2 ** failures)
    }
  }
}

/** A file that is left on the server counts against the quota for a day. */
const discarded = ({ upload }) => upload && call("DELETE", "/files/" + upload.id).catch(() => {})

/** A GIF would lose its animation. An image also goes without a thumbnail, unless the network is the reason. */
async function addThumbnail({ id, type }, file, signal) {
  const wantsOne = file.size >= THUMBNAIL_FROM_BYTES && /^image\/(?!gif)/.test(type)
  const small = wantsOne && await thumbnailOf(file).catch(() => null)
  try {
    if (small) await call("PUT", `/files/${id}/thumbnail`, small, {}, { signal })
  } catch (problem) {
    if (isTransient(problem)) throw problem
  }
}

async function send(entry, { signal }) {
  const { id, channel, label, size, upload } = entry, file = await blobOf(id)
  if (!await file?.slice(0, 1).arrayBuffer().catch(() => null)) throw new Problem({ detail: say("fileUnreadable") })
  if (upload && upload.received === undefined) {
    await addThumbnail(upload, file, signal)
    return update(id, { response: upload })
  }
  try {
    const sent = upload
      ? await sendPart("PUT", `/files/${upload.id}?at=${upload.received}`, file.slice(upload.received), signal)
      : await sendPart("POST", "/files?" + new URLSearchParams({ channel, name: nameOf(label), size }), file, signal)
    update(id, { upload: sent })
  } catch (problem) {
    if (!upload || signal.aborted || isTransient(problem)) throw problem
    update(id, { upload: null })
    if (problem.status === 404) return // it has expired, and begins again
    discarded(entry)
    throw problem
  }
}

kinds.file = { send, discarded, repeatMs: Infinity }
