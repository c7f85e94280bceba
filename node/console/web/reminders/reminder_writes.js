/* Changes of reminders. They go through the outbox, in one lane, so they outlast a reload and keep their order. */
import { call, random, reached } from "../net/api.js"
import { checkSeen, isSame, isTooNew, membersOf, readAndWrite } from "../offline/conflicts.js"
import { discard, enqueue, entryOf, kinds, onSent, outbox, request, update } from "../offline/outbox.js"
import { tell } from "../ui/parts.js"
import { route } from "../ui/route.js"
import { store } from "../ui/store.js"
import { say } from "../words.js"

const SKEW_MS = 60000

/** The ids of stored reminders, by the id of the entry that created them, which stood in for it. */
const storedIds = new Map()
const storedId = id => storedIds.get(id) ?? id
const pathOf = id => "/reminders/" + storedId(id)
onSent(({ id, kind, reminder }, one) => kind === "reminder" && !reminder && storedIds.set(id, one.id))

/** The same before and after the reminder is stored. */
export const keyOf = ({ id }) => [...storedIds].find(([, stored]) => stored === id)?.[0] ?? id

/** A snooze counts from the click, and rings on arrival if it is over. Its body varies, so its key must too. */
function sendSnooze(entry, options) {
  const left = Date.parse(entry.expected.snoozed_until) - Date.now()
  const snooze = body => request.send({ ...entry, body, key: random() }, options)
  const forRest = () => snooze({ for_ms: Math.max(1, left) })
  return entry.body.for_ms ? forRest() : snooze(entry.body).catch(problem => {
    if (problem.status !== 422) throw problem
    return forRest()
  })
}

/** With entered_at, a time that has passed on the way still rings. */
function sendAsEntered(entry, options) {
  const { path, body = {}, expected, created_at } = entry
  if (expected?.snoozed_until) return sendSnooze(entry, options)
  if (!body.due_at && !body.time_zone && body.completed !== false) return request.send(entry, options)
  return request.send({ ...entry, path: path + "?entered_at=" + created_at }, options).catch(problem => {
    if (!isTooNew(problem, "entered_at")) throw problem
    return request.send(entry, options)
  })
}

/** Whether the occurrence, the snooze or the ringing that the entry is about is over. Then it does nothing. */
const isObsolete = ({ occurrence, seen, expected }, found) => occurrence && (found.completed ||
  ![found.due_at, found.occurrence_at].map(Date.parse).includes(occurrence) || found.fired_at > expected.fired_at ||
  expected.snoozed_until && found.snoozed_until && found.snoozed_until !== seen.snoozed_until)

/** Later entries have seen what this one was expected to do. Tells them what the server has made of it. */
function rebase(entry, stored) {
  const { id, reminder = id, expected = entry.body } = entry
  for (const one of outbox.get().filter(one => stored && one.reminder === reminder && one.order > entry.order)) {
    const own = Object.keys(one.seen ?? {}).filter(name => name in expected && isSame(one.seen[name], expected[name]))
    update(one.id, { reminder: stored.id, path: one.path.replace(reminder, stored.id),
      seen: { ...one.seen, ...membersOf(stored, own) } })
  }
  return stored
}

async function send(entry, options) {
  if (!entry.reminder) return rebase(entry, await sendAsEntered(entry, options))
  return readAndWrite(pathOf(entry.reminder), options, async (found, headers) => {
    if (isObsolete(entry, found)) return found
    if (!entry.occurrence) checkSeen(entry, found)
    const path = entry.path.replace(entry.reminder, found.id)
    return rebase(entry, await sendAsEntered({ ...entry, path, headers }, options))
  })
}

kinds.reminder = {
  ...request,
  send: (entry, options) => send(entry, options).catch(problem => {
    if (problem.status === 404 && (entry.expected?.isGone || entry.occurrence)) return null
    if (problem.code !== "upgrading") throw problem
    if (entry.older) return send({ ...entry, ...entry.older }, options) // what release 0.2.0 can do
    throw Object.assign(problem, { retryable: false }) // or it would hold up the lane for the whole upgrade
  }),
}

const write = (label, fields) => enqueue({ kind: "reminder", lane: "reminders", label, ...fields })

export const createReminder = (body, typed = body.title) => write(typed, { path: "/reminders", body })

const essentialsOf = reminder => ["title", "content", reminder.recurrence ? "recurrence" : "due_at"]

/** `expected` has the members that the list shows while the request waits. An edit depends on the members that it
 * changes; finishing and deleting depend on the texts and the time. */
export function changeReminder(reminder, method, action, body, expected = body, more) {
  const names = !expected.isGone && !expected.completed ? Object.keys(expected) : essentialsOf(reminder)
  return write([body?.title ?? reminder.title, body?.content].filter(Boolean).join("\n"), {
    method, path: pathOf(reminder.id) + action, body, expected, seen: membersOf(reminder, names),
    reminder: storedId(reminder.id), amends: reminder.isNew && reminder.id, ...more,
  })
}

const ofOccurrence = ({ due_at }) => ({ occurrence: Date.parse(due_at) })

export const finishReminder = reminder => changeReminder(reminder, "PATCH", "", { completed: true },
  { completed: true, due_at: reminder.due_at }, reminder.recurrence && ofOccurrence(reminder))

export const snoozeReminder = (reminder, body) => changeReminder(reminder, "POST", "/snooze", body,
  { snoozed_until: body.until ?? new Date(Date.now() + body.for_ms).toISOString() }, ofOccurrence(reminder))

/** One that rings offline (ring_offline.js) has fired at the server by now. */
export const dismissReminder = reminder => changeReminder(reminder, "POST", "/dismiss", undefined,
  { fired_at: reminder.ringsAt ? new Date().toISOString() : reminder.fired_at }, ofOccurrence(reminder))

/** reminder: as finishing has left it, if that is known. */
export const undoFinish = reminder => changeReminder(reminder, "POST", "/undo", undefined, { completed: false }, {
  seen: membersOf(reminder, ["due_at"]),
  older: !reminder.recurrence && { method: "PATCH", path: pathOf(reminder.id), body: { completed: false } },
})

/** Waits until the entry is sent, or no node responds. If it is refused, takes it back and throws the problem.
 * Returns true if it stays with a conflict. */
export const outcomeOf = ({ id }) => new Promise((done, failed) => {
  const look = () => {
    const entry = entryOf(id)
    if (entry && !entry.problem && reached.get()) return
    stops.forEach(stop => stop())
    if (!entry?.problem || entry.problem.theirs) return done(Boolean(entry?.problem))
    discard(id)
    failed(entry.problem)
  }
  const stops = [outbox.hear(look), reached.hear(look)]
  look()
})

const deleting = store(null)
route.hear(() => deleting.get() && tell(say("deleted"))) // ends the offer, before the user can sign out
/** Nothing is sent while Undo is offered, so Undo loses nothing. A closing page sends it by itself, if it has
 * the tag of what the user saw. Otherwise the outbox does at the next visit. */
export function deleteReminder(reminder) {
  let condition
  if (!reminder.isNew && reached.get()) {
    readAndWrite(pathOf(reminder.id), {}, async (found, headers) => {
      checkSeen({ seen: membersOf(reminder, essentialsOf(reminder)) }, found)
      condition = headers
    }).catch(() => {})
  }
  tell(say("deleted"), () => deleting.set(null), isClosing => {
    deleting.set(null)
    if (isClosing && condition && reached.get()) {
      call("DELETE", pathOf(reminder.id), undefined, condition, { keepalive: true }).catch(() => {})
    }
    changeReminder(reminder, "DELETE", "", undefined, { isGone: true })
  })
  deleting.set(reminder.id)
}

/** The reminders as they will be once the outbox is empty. Those that have no id of the server yet are `isNew`. */
export function withUnsent(reminders) {
  const all = new Map(reminders)
  for (const { id, kind, problem, reminder, body, expected, created_at, tried_at } of outbox.get()) {
    if (kind !== "reminder" || problem) continue
    const isIt = one => !one.isNew && one.title === body.title && Date.parse(one.created_at) > tried_at - SKEW_MS
    const moved = body?.due_at !== undefined && { snoozed_until: null, updated_at: created_at }
    if (all.has(reminder)) all.set(reminder, { ...all.get(reminder), ...moved, ...expected, isUnsent: true })
    else if (!reminder) {
      // Its event may come before the response.
      all.delete(reached.get() && [...all.values()].findLast(isIt)?.id)
      all.set(id, { content: "", completed: false, status: "todo", public: false, created_at, ...moved, ...body, id,
        isNew: true, isUnsent: true })
    }
  }
  return [...all.values()].filter(one => !one.isGone && one.id !== storedId(deleting.get()))
}

export function useWithUnsent(reminders) {
  deleting.use()
  outbox.use()
  return withUnsent(reminders)
}
