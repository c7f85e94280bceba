/* An early alert of a series can announce today's occurrence while yesterday's is still open. While the alert shows,
 * the reminder's row and its steps stand for the alert's occurrence. */
import { changeReminder } from "./reminder_writes.js"
import { store } from "../ui/store.js"

/** The alerts that this tab shows (ringing.js): reminders whose due_at is the coming occurrence. */
export const upcoming = store([])

const openedAt = (due_at, { steps }) =>
  ({ due_at, occurrence_at: null, steps: steps?.map(step => ({ ...step, done: false })) })

/** The reminder as it will be at its alert's occurrence. It is the same object if that one is open already. */
export function atAlert(reminder) {
  const { id, due_at, recurrence, snoozed_until } = reminder, alert = upcoming.get().find(one => one.id === id)
  const isBehind = recurrence && !snoozed_until && due_at < alert?.due_at && Date.parse(due_at) < Date.now()
  return isBehind ? { ...reminder, ...openedAt(alert.due_at, reminder) } : reminder
}

/** Finishes the open occurrence, if it is before the reminder's due_at. The server then skips all that have passed. */
export const catchUp = reminder => changeReminder(reminder, "PATCH", "", { completed: true },
  openedAt(reminder.due_at, reminder), { occurrence: Date.parse(reminder.due_at), catchesUp: true })
