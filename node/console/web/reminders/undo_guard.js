/* Undo takes back only the user's own action.
 *
 * An inverse request alone does not ensure that. Bob ticks a reminder offline and taps Undo, and Ada ticks it too: his
 * tick would do nothing, and his inverse would reopen hers. So:
 * - An entry whose write was never attempted is removed from the outbox, and nothing is sent.
 * - An inverse acts only on the version (updated_at) that the entry before it has left. It names that entry in
 *   `follows`, and gets `version` once that is known.
 * - An entry leaves no version if it changed nothing, or found other values than its user saw. */
import { user } from "../net/api.js"
import { isSame } from "../offline/conflicts.js"
import { discard, enqueue, entryOf, onSent, outbox, update } from "../offline/outbox.js"
import { tellSoon } from "../ui/parts.js"
import { about } from "./reminder_text.js"
import { say } from "../words.js"

const VERSIONS_MAX = 200 // more than one action has entries
const versions = new Map() // by the id of a sent entry
let previous = null // while takeBack() runs: the id of the entry that the next one follows

onSent(({ id, kind }, stored) => {
  if (kind !== "reminder") return
  const version = !stored?.isForeign && stored?.updated_at
  if (versions.set(id, version).size > VERSIONS_MAX) versions.delete(versions.keys().next().value)
  outbox.get().forEach(one => one.follows === id && update(one.id, { version }))
})

const refuse = ({ label }) => tellSoon(about({ title: label }, say("notUndone")))
const hasValues = (reminder, values) => Object.keys(values).every(name => isSame(values[name], reminder[name]))

export function enqueueGuarded(fields) {
  if (!previous) return enqueue(fields)
  const entry = enqueue({ ...fields, follows: previous, amends: previous, version: versions.get(previous) })
  previous = entry.id
  return entry
}

/** Takes back the entries of one action on one reminder. invert() enqueues the inverse, if that is needed. */
export function takeBack(entries, invert) {
  const isUnwritten = ({ id }) => entryOf(id) && (!entryOf(id).isAttempted || entryOf(id).problem)
  const own = entries.filter(one => !one.catchesUp)
  if (own.every(isUnwritten)) return entries.filter(isUnwritten).forEach(({ id }) => discard(id))
  if (own.some(({ id }) => !entryOf(id) && !versions.get(id))) return refuse(own[0])
  previous = own.at(-1).id
  try {
    invert()
  } finally {
    previous = null
  }
}

/** Whether the entry is an inverse that must do nothing. Tells the user, unless an earlier attempt has done it. */
export function refusesInverse(entry, found) {
  if (!entry.follows || entry.version === found.updated_at) return false
  if (!entry.isAttempted || !hasValues(found, entry.expected)) refuse(entry)
  return true
}

/** Whether the reminder is as an attempt of this entry has left it, whose response was lost. In a shared reminder only
 * a completion says whose it is. */
const isOwnAttempt = ({ isAttempted, expected }, found) => isAttempted && (!found.list && !found.assignee ||
  expected.completed && found.completed_at === found.updated_at &&
  (found.completed_by_id ?? found.owner_id) === user.get()?.id)

/** The entry's response, with `isForeign` if an inverse would take back more or other than this entry. */
export function attributed(entry, found, stored) {
  const hasChanged = stored && Object.keys(entry.expected).some(name => !isSame(found[name], stored[name]))
  const isOwn = hasChanged ? entry.expected.completed || hasValues(found, entry.seen ?? {}) : isOwnAttempt(entry, found)
  return !stored || isOwn || entry.version === found.updated_at ? stored : { ...stored, isForeign: true }
}
