/* What the user does to a reminder, in any view. Each action names the reminder in a notice, and offers Undo. */
import { dueInWords, dueOf, zone } from "../ui/dates.js"
import { listOf } from "./lists.js"
import { onSent } from "../offline/outbox.js"
import { complain, tell } from "../ui/parts.js"
import { cancelSnooze, changeOf, changeReminder, createReminder, finishReminder, postpone, snoozeReminder, undoFinish }
  from "./reminder_writes.js"
import { say } from "../words.js"

/** Runs an action. It fails only if the outbox is full. */
export const attempt = act => (...given) => {
  try {
    act(...given)
  } catch (problem) {
    complain(problem)
  }
}

export const about = ({ title }, text) => `${title.replace(/^(.{50}).{2,}/su, "$1…")} · ${text}`

/** Offers to take back an entry of the outbox. undo() gets the reminder as the entry has left it, or will.
 * describe(stored) may return a better text, once the server has responded. */
export function offerUndo(reminder, entry, text, undo, describe) {
  let now = { ...reminder, ...entry.expected }
  const stop = onSent(({ id }, stored) => {
    if (id !== entry.id || !stored) return
    now = stored
    if (describe?.(now)) tell(about(now, describe(now)), takeBack)
  })
  const takeBack = attempt(() => {
    stop()
    undo(now)
  })
  tell(about(now, text), takeBack, stop)
}

export const deleteNow = reminder => changeReminder(reminder, "DELETE", "", undefined, { isGone: true })

export function create(body, typed, text) {
  const entry = createReminder(body, typed)
  offerUndo({ content: "", ...body, id: entry.id, isNew: true }, entry, text, deleteNow)
}

export const finish = reminder => offerUndo(reminder, finishReminder(reminder), say("done"), undoFinish,
  now => !now.completed && now.due_at && say("doneNext", { when: dueInWords(dueOf(now)) }))

export const reopen = reminder =>
  offerUndo(reminder, changeReminder(reminder, "PATCH", "", { completed: false }), say("reopened"),
    now => changeReminder(now, "PATCH", "", { completed: true, whole_series: true }))

export const restoreSnooze = (now, { snoozed_until: until }) =>
  until ? snoozeReminder(now, { until }) : cancelSnooze(now)

/** body: {until} or {for_ms}. A reminder without a date gets one. */
export function snooze(reminder, body) {
  const setDue = (one, due_at) => changeReminder(one, "PATCH", "", { due_at, time_zone: due_at && zone })
  const entry = reminder.due_at ? snoozeReminder(reminder, body) : setDue(reminder, body.until)
  offerUndo(reminder, entry, say("snoozedUntil", { when: dueInWords(dueOf(entry.expected)) }),
    now => reminder.due_at ? restoreSnooze(now, reminder) : setDue(now, null))
}

export const unsnooze = reminder =>
  offerUndo(reminder, cancelSnooze(reminder), say("snoozeCancelled"), now => restoreSnooze(now, reminder))

export const remove = reminder =>
  postpone(about(reminder, say("deleted")), () => changeOf(reminder, "DELETE", "", undefined, { isGone: true }))

/** A member of its list still sees it afterwards. */
export const decline = reminder => postpone(about(reminder, say("declinedReminder")), () =>
  changeOf(reminder, "POST", "/decline", undefined, listOf(reminder.list) ? { assignee: null } : { isGone: true }))
