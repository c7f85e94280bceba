/* Stores imported reminders, each exactly once.
 * They bypass the outbox, which is too small, and would hold up the user's own changes. Within a run, an idempotency
 * key makes a repeated request harmless. Between runs, as after a closed tab, the list itself is the record: a plan
 * leaves out what the user's private list of that name already has (import_matches.js). */
import { backOff, call, newKey } from "../net/api.js"
import { allOf } from "../chat/unread.js"
import { compare, withoutRule } from "./import_matches.js"
import { oneLine } from "./quick_text.js"
import { explain, say } from "../words.js"

const OUTAGE_MS_MAX = 120000, RETRY_MS = 1000, TIMEOUT_MS = 15000

/** [{name, id?: of the list if it exists, reminders}] for what readFile() returned. Files of one name share a list.
 * A file may have `addsSimilar`, as compare() describes it. */
export async function planImport(files) {
  const own = (await allOf("/lists?limit=200")).filter(one => one.role === "owner" && !one.members?.length), plan = []
  const nameOf = one => oneLine(one.name).normalize()
  for (const name of new Set(files.map(nameOf))) {
    // With `list` first, no offline copy stands in for the response (copies.js).
    const id = own.find(one => nameOf(one) === name)?.id
    const stored = id ? await allOf(`/reminders?list=${id}&limit=200`) : []
    const reminders = files.filter(file => nameOf(file) === name)
      .flatMap(({ reminders, addsSimilar }) => reminders.map(one => ({ ...one, addsSimilar })))
    plan.push({ name, id, reminders: compare(reminders, stored) })
  }
  return plan
}

export const missingOf = plan => plan.flatMap(list => list.reminders).filter(one => !one.isPresent)

/** It sends no `entered_at`, so a time that has passed does not ring. */
async function post(path, body, signal) {
  const headers = { "Idempotency-Key": newKey() }, until = Date.now() + OUTAGE_MS_MAX
  for (;;) {
    signal?.throwIfAborted()
    try {
      return await call("POST", path, body, headers, { timeoutMs: TIMEOUT_MS })
    } catch (problem) {
      const lasts = !problem.retryable || ["disk_full", "upgrading"].includes(problem.code)
      if (lasts || Date.now() + (problem.afterMs ?? 0) > until) throw problem
      await backOff(problem, RETRY_MS)
    }
  }
}

/** {isStored, remark?}. Throws what would also refuse the next one, such as a quota. */
async function store(body, signal) {
  try {
    await post("/reminders", body, signal)
    return { isStored: true }
  } catch (problem) {
    const [{ pointer, detail } = {}] = problem.errors ?? [], reason = detail ?? explain(problem)
    if (pointer === "/list" || !pointer && problem.status !== 413) throw problem
    if (pointer === "/recurrence" && body.recurrence) {
      return { remark: say("importRuleRefused", { reason }), ...await store(withoutRule(body), signal) }
    }
    const field = pointer ? pointer.slice(1) + ": " : ""
    return { isStored: false, remark: say("importRefused", { reason: field + reason }) }
  }
}

/** Returns {total, stored, list: the first one's id, remarked: [{body, remarks}], problem?: why it stopped}, and calls
 * onProgress() with the same after each reminder. Views show the newest first, so the last row goes first. */
export async function runImport(plan, onProgress, signal) {
  const report = { total: missingOf(plan).length, stored: 0, remarked: [] }
  try {
    for (const target of plan.filter(one => one.reminders.length > 0)) {
      const list = target.id ?? (await post("/lists", { name: target.name }, signal)).id
      report.list ??= list
      for (const { body } of missingOf([target]).reverse()) {
        const { isStored, remark } = await store({ ...body, list }, signal)
        if (isStored) report.stored++
        if (remark) report.remarked.unshift({ body: { title: body.title }, remarks: [remark] })
        onProgress({ ...report })
      }
    }
  } catch (problem) {
    return { ...report, problem }
  }
  return report
}
