/* What the user does to a reminder, in any view. Each action names the reminder in a notice, and offers Undo. */
import { dueInWords, dueOf, zone } from "../ui/dates.js"
import { catchUp } from "./early_alerts.js"
import { listOf } from "./lists.js"
import { entryOf, onSent, outbox } from "../offline/outbox.js"
import { complain, tell } from "../ui/parts.js"
import { claimOf, ringsInWords } from "./relation.js"
import { about } from "./reminder_text.js"
import { cancelSnooze, changeOf, changeReminder, createReminder, finishReminder, postpone, snoozeReminder, storedId,
  undoFinish } from "./reminder_writes.js"
import { takeBack } from "./undo_guard.js"
import { say } from "../words.js"

/** Runs an action. It fails only if the outbox is full. */
export const attempt = act => (...given) => {
  try {
    act(...given)
  } catch (problem) {
    complain(problem)
  }
}

/** Offers to take back an entry of the outbox, or several. undo() gets the reminder as the last has left it, or will.
 * describe(stored) may return a better text, once the server has responded. */
export function offerUndo(reminder, written, text, undo, describe) {
  const entries = [written].flat(), entry = entries.at(-1)
  let now = { ...reminder, ...entryOf(entry.id)?.expected }
  const stop = onSent(({ id }, stored) => {
    if (id !== entry.id || !stored) return
    now = stored
    if (describe?.(now)) tell(about(now, describe(now)), onUndo)
  })
  const onUndo = attempt(() => {
    stop()
    takeBack(entries, () => undo(now))
  })
  tell(about(now, text), onUndo, stop)
}

export const deleteNow = reminder => changeReminder(reminder, "DELETE", "", undefined, { isGone: true })

export function create(body, typed, text) {
  const entry = createReminder(body, typed)
  offerUndo({ content: "", ...body, id: entry.id, isNew: true }, entry, text, deleteNow)
}

/** withEarlier: the reminder is as its early alert has it, and an earlier occurrence may still be open. */
export const finish = (reminder, withEarlier) =>
  offerUndo(reminder, [...withEarlier ? [catchUp(reminder)] : [], finishReminder(reminder)], say("done"), undoFinish,
    now => !now.completed && now.due_at && say("doneNext", { when: dueInWords(dueOf(now)) }))

/** Unticking a tick that still waits is its Undo. A request would reopen what another user has completed meanwhile. */
export function reopen(reminder) {
  const tick = outbox.get().findLast(one =>
    one.reminder === storedId(reminder.id) && one.expected?.completed && !one.problem)
  if (tick) {
    takeBack([tick], () => undoFinish(reminder))
    return tell(about(reminder, say("reopened")), attempt(() => finishReminder(reminder)))
  }
  offerUndo(reminder, changeReminder(reminder, "PATCH", "", { completed: false }), say("reopened"),
    now => changeReminder(now, "PATCH", "", { completed: true, whole_series: true }))
}

export const restoreSnooze = (now, { snoozed_until: until }) =>
  until ? snoozeReminder(now, { until }) : cancelSnooze(now)

/** The notice of a new time also says who will hear it. claim: of claimOf(). */
export function withAudience(text, reminder, claim) {
  const audience = ringsInWords({ ...reminder, ...claim })
  return [text, claim && say("assignedToYou"), audience && audience + "."].filter(Boolean).join(" ")
}

/** body: {until} or {for_ms}. A reminder without a date gets one. */
export function snooze(reminder, body) {
  const due = { due_at: body.until, time_zone: zone }, claim = !reminder.due_at && claimOf(reminder, due)
  const set = (one, fields) => changeReminder(one, "PATCH", "", fields, fields, { isSnooze: true })
  const entry = reminder.due_at ? snoozeReminder(reminder, body) : set(reminder, { ...due, ...claim })
  const text = say("snoozedUntil", { when: dueInWords(dueOf(entry.expected)) })
  offerUndo(reminder, entry, withAudience(text, reminder, claim), now => reminder.due_at ? restoreSnooze(now, reminder)
    : set(now, { due_at: null, time_zone: null, ...claim && { assignee: null } }))
}

export const unsnooze = reminder =>
  offerUndo(reminder, cancelSnooze(reminder), say("snoozeCancelled"), now => restoreSnooze(now, reminder))

export const remove = reminder =>
  postpone(about(reminder, say("deleted")), () => changeOf(reminder, "DELETE", "", undefined, { isGone: true }))

/** A member of its list still sees it afterwards. */
export const decline = reminder => postpone(about(reminder, say("declinedReminder")), () =>
  changeOf(reminder, "POST", "/decline", undefined, listOf(reminder.list) ? { assignee: null } : { isGone: true }))
