/* Stores imported reminders, each exactly once.
 * They bypass the outbox, which is too small, and would hold up the user's own changes. Within a run, an idempotency
 * key makes a repeated request harmless. Between runs, as after a closed tab, the reminders themselves are the record:
 * a plan leaves out what the user already has (import_matches.js). */
import { backOff, call, newKey } from "../net/api.js"
import { allOf } from "../chat/unread.js"
import { compare, withoutRule } from "./import_matches.js"
import { oneLine } from "./quick_text.js"
import { explain, explainField, say } from "../words.js"

const OUTAGE_MS_MAX = 120000, RETRY_MS = 1000, TIMEOUT_MS = 15000

/** {lists, reminders}: the user's own, and those of the lists that they have joined. */
export async function readStored() {
  const lists = (await allOf("/lists?limit=200")).filter(one => one.role !== "invited"), reminders = []
  for (const source of ["scope=mine", ...lists.filter(one => one.role === "member").map(one => "list=" + one.id)]) {
    // With the source first, no offline copy stands in for the response (copies.js).
    reminders.push(await allOf(`/reminders?${source}&limit=200`))
  }
  return { lists, reminders: [...new Map(reminders.flat().map(one => [one.id, one])).values()] }
}

/** [{name, id?, isShared, reminders}] for what readFile() and readStored() returned. Files of one name share a list.
 * id: of the private list of that name, if there is one. A shared one gets nothing, because others would read it. */
export function planImport(files, { lists, reminders }) {
  const nameOf = one => oneLine(one.name).normalize()
  const groups = [...new Set(files.map(nameOf))].map(name => {
    const named = lists.filter(one => nameOf(one) === name)
    const id = named.find(one => one.role === "owner" && !one.members?.length)?.id
    return { target: { name, id, isShared: !id && named.length > 0 },
      tasks: files.filter(file => nameOf(file) === name).flatMap(file => file.reminders),
      own: reminders.filter(one => named.some(list => list.id === one.list)) }
  })
  const placeOf = ({ list }) => list ? say("importInList", lists.find(one => one.id === list)) : say("importInNoList")
  return compare(groups, reminders, placeOf).map((tasks, i) => ({ ...groups[i].target, reminders: tasks }))
}

/** choices: by a task's body, whether the user wants it. Without a choice, they want what is not present. */
export const isWanted = ({ body, isPresent, isSimilar }, choices) =>
  (!isPresent || isSimilar) && (choices.get(body) ?? !isPresent)

export const wantedOf = (plan, choices) => plan.flatMap(list => list.reminders).filter(one => isWanted(one, choices))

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
    const [{ pointer } = {}] = problem.errors ?? []
    if (pointer === "/list" || !pointer && problem.status !== 413) throw problem
    if (pointer === "/recurrence" && body.recurrence) {
      return { remark: say("importRuleRefused", { reason: explainField(problem, "recurrence") }),
        ...await store(withoutRule(body), signal) }
    }
    return { isStored: false, remark: say("importRefused", { reason: explain(problem) }) }
  }
}

/** Returns {total, stored, list: the first one's id, remarked: [{body, remarks}], problem?: why it stopped}, and calls
 * onProgress() with the same after each reminder. Views show the newest first, so the last row goes first. */
export async function runImport(plan, choices, onProgress, signal) {
  const report = { total: wantedOf(plan, choices).length, stored: 0, remarked: [] }
  try {
    for (const target of plan.filter(one => wantedOf([one], choices).length > 0)) {
      const list = target.id ?? (await post("/lists", { name: target.name }, signal)).id
      report.list ??= list
      for (const { body } of wantedOf([target], choices).reverse()) {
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
