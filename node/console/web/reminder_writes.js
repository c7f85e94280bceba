/* Changes of reminders. They go through the outbox, in one lane, so they outlast a reload and keep their order. */
import { call, reached } from "./api.js"
import { discard, enqueue, entryOf, kinds, outbox, request } from "./outbox.js"
import { tell } from "./parts.js"
import { route } from "./route.js"
import { store } from "./store.js"
import { say } from "./words.js"

const SKEW_MS = 60000

const occurrenceOf = ({ occurrence_at, due_at }) => Date.parse(occurrence_at ?? due_at)

/** Sends the entry only while its occurrence is the open one. */
async function sendIfOpen(entry, options) {
  let tag
  const onHeaders = headers => { tag = headers.get("ETag")?.replace(/^W\//, "") } // a proxy may make it weak
  const found = await call("GET", entry.path, undefined, {}, { ...options, onHeaders })
  if (occurrenceOf(found) !== entry.occurrence) return found
  return request.send({ ...entry, headers: tag && { "If-Match": tag } }, options).catch(problem => {
    throw problem.status === 412 ? Object.assign(problem, { retryable: true }) : problem
  })
}

kinds.reminder = {
  ...request,
  send: (entry, options) =>
    (entry.occurrence ? sendIfOpen : request.send)(entry, options).catch(problem => {
      if (entry.method === "DELETE" && problem.status === 404) return null
      if (problem.code !== "upgrading") throw problem
      if (entry.older) return request.send(entry.older, options) // what release 0.2.0 can do
      throw Object.assign(problem, { retryable: false }) // or it would hold up the lane for the whole upgrade
    }),
}

const write = (label, fields) => enqueue({ kind: "reminder", lane: "reminders", label, ...fields })
const pathOf = ({ id }) => "/reminders/" + id

export const createReminder = (body, typed = body.title) => write(typed, { path: "/reminders", body })

/** `expected` has the members that the list shows while the request waits. */
export const changeReminder = (reminder, method, action, body, expected = body, more) =>
  write([body?.title ?? reminder.title, body?.content].filter(Boolean).join("\n"),
    { method, path: pathOf(reminder) + action, body, reminder: reminder.id, expected, ...more })

/** A late or repeated request must never finish another occurrence of a series. The creator names it by due_at, which
 * an assignee may not send. */
export const finishReminder = (reminder, isOwn) => changeReminder(reminder, "PATCH", "",
  { completed: true, ...reminder.recurrence && isOwn && { due_at: reminder.due_at } }, undefined,
  reminder.recurrence && !isOwn && { occurrence: occurrenceOf(reminder) })

export const undoFinish = reminder => changeReminder(reminder, "POST", "/undo", undefined, { completed: false },
  !reminder.recurrence && { older: { method: "PATCH", path: pathOf(reminder), body: { completed: false } } })

/** Waits until the entry is sent, or no node responds. If it is refused, takes it back and throws the problem. */
export const outcomeOf = ({ id }) => new Promise((done, failed) => {
  const look = () => {
    const entry = entryOf(id)
    if (entry && !entry.problem && reached.get()) return
    stops.forEach(stop => stop())
    if (!entry?.problem) return done()
    discard(id)
    failed(entry.problem)
  }
  const stops = [outbox.hear(look), reached.hear(look)]
  look()
})

const deleting = store(null)
route.hear(() => deleting.get() && tell(say("deleted"))) // ends the offer, before the user can sign out
let isClosing = false
addEventListener("pagehide", () => { isClosing = true }, { capture: true })
addEventListener("pageshow", () => { isClosing = false })

/** Nothing is sent while Undo is offered, so Undo loses nothing. A closing page sends it by itself. */
export function deleteReminder(reminder) {
  tell(say("deleted"), () => deleting.set(null), () => {
    deleting.set(null)
    if (isClosing) call("DELETE", pathOf(reminder), undefined, {}, { keepalive: true }).catch(() => {})
    changeReminder(reminder, "DELETE", "", undefined, { isGone: true })
  })
  deleting.set(reminder.id)
}

/** The reminders as they will be once the outbox is empty. Those that have no id of the server yet are `isNew`. */
export function useWithUnsent(reminders) {
  const all = new Map(reminders), deleted = deleting.use()
  for (const { id, kind, problem, reminder, body, expected, created_at, tried_at } of outbox.use()) {
    if (kind !== "reminder" || problem) continue
    const isIt = one => !one.isNew && one.title === body.title && Date.parse(one.created_at) > tried_at - SKEW_MS
    if (all.has(reminder)) all.set(reminder, { ...all.get(reminder), ...expected, isUnsent: true })
    else if (!reminder && ![...all.values()].some(isIt)) { // its event may come before the response
      all.set(id, { content: "", completed: false, created_at, ...body, id, isNew: true, isUnsent: true })
    }
  }
  return [...all.values()].filter(one => !one.isGone && one.id !== deleted)
}
