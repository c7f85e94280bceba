/* Moves a reminder to a list of another owner. Its id names the owner's partition, so that takes a copy and a deletion.
 * The original is deleted only after the copy exists, and only in the version that was copied. The outbox entry records
 * each stage, so a move that is interrupted goes on without a second copy. */
import { call, newKey } from "../net/api.js"
import { readAndWrite } from "../offline/conflicts.js"
import { update } from "../offline/outbox.js"
import { refusesInverse } from "./undo_guard.js"

const COPIED = ["title", "content", "status", "time_zone", "recurrence", "steps", "alert_before_ms"]

function copyOf(found, changes) {
  const due_at = found.due_at && (found.occurrence_at ?? found.due_at).slice(0, found.due_at.length)
  const body = { ...Object.fromEntries(COPIED.map(name => [name, found[name]])), due_at, ...changes }
  return Object.fromEntries(Object.entries(body).filter(([, value]) => value != null))
}

const unless = (...statuses) => problem => statuses.includes(problem.status) ? null : Promise.reject(problem)

/** Returns the copy. */
export async function sendMove(entry, options) {
  const { id, key = id, path, body } = entry
  let { original, copy } = entry
  const send = (method, to, content, headers, more) => call(method, to, content, headers, { ...options, ...more })
  original ??= await readAndWrite(path, options, async (found, headers) => ({ found, headers }))
  if (refusesInverse(entry, original.found)) return null
  await update(id, { original, isAttempted: true })
  if (!copy) {
    const created = await send("POST", "/reminders", copyOf(original.found, body), { "Idempotency-Key": key })
    copy = { path: "/reminders/" + created.id, updated_at: created.updated_at }
    await update(id, { copy })
  }
  try {
    await send("DELETE", path, undefined, original.headers).catch(unless(404))
  } catch (problem) {
    if (problem.status !== 412) throw problem
    // The original has changed: begin again. A copy that somebody has edited by now stays.
    await readAndWrite(copy.path, options, async (found, headers) =>
      found.updated_at === copy.updated_at && send("DELETE", copy.path, undefined, headers)).catch(unless(404))
    await update(id, { original: null, copy: null, key: newKey() })
    throw Object.assign(problem, { retryable: true })
  }
  const { occurrence_at, due_at, snoozed_until: until } = original.found
  if (occurrence_at) await send("PATCH", copy.path, { due_at })
  if (until) await send("POST", copy.path + "/snooze", { until }).catch(unless(409, 422))
  return send("GET", copy.path)
}
