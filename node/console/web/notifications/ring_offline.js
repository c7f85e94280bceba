/* Rings reminders from this browser's copies and its outbox, while no node responds. */
import { call, reached, user } from "../net/api.js"
import { isoDay, later } from "../ui/dates.js"
import { updateCounts } from "../reminders/list_counts.js"
import { counts } from "../reminders/list_links.js"
import { allSources, storedLists } from "../reminders/lists.js"
import { outbox } from "../offline/outbox.js"
import { clockIn, momentIn } from "../reminders/quick_zones.js"
import { relationOf } from "../reminders/relation.js"
import { followReminders } from "../reminders/reminder_pages.js"
import { postponed, withUnsent } from "../reminders/reminder_writes.js"
import { occursOn, repeatOf } from "../reminders/repeat_rule.js"
import { announce, announceUpcoming, replace, ringing } from "./ring.js"
import { today } from "../ui/today.js"
import "./ringing.js" // it could not be loaded later

const CHECK_MS = 2000, MISSED_DAYS = 7
const LATE_MS = 60000, DAY_RINGS_AT = "T09:00" // as in actors/reminders/schedule.c

const momentOf = (due_at, zone) =>
  due_at.includes("T") ? new Date(due_at) : momentIn(zone, new Date(due_at + DAY_RINGS_AT))

/** The due_at of a series' last occurrence up to now, if that is later than the open one. */
function laterOccurrence({ recurrence, due_at, occurrence_at }, zone, now) {
  const own = momentOf((occurrence_at ?? due_at).slice(0, due_at.length), zone)
  const start = clockIn(zone, own), repeat = repeatOf(recurrence, start, zone), today = clockIn(zone, new Date(now))
  for (let back = 0; back <= MISSED_DAYS; back++) {
    const day = later(today, -back)
    day.setHours(start.getHours(), start.getMinutes(), start.getSeconds())
    const at = occursOn(repeat, start, day) && momentIn(zone, day).getTime() + own.getMilliseconds()
    if (at && at <= now) return due_at.includes("T") ? new Date(at).toISOString() : isoDay(day)
  }
}

/** The reminder as it rings, if it has become due since it last fired or was scheduled. */
export function asDue(reminder, now) {
  const { due_at, snoozed_until, recurrence, completed, isUnsent, fired_at, updated_at } = reminder
  const zone = reminder.time_zone ?? "UTC", open = due_at && momentOf(snoozed_until ?? due_at, zone)
  if (!open || open > now || completed && !(recurrence && isUnsent)) return null
  const next = recurrence && laterOccurrence(reminder, zone, now), isNext = next && momentOf(next, zone) > open
  const at = isNext ? momentOf(next, zone) : open
  const wasPast = !snoozed_until && at < Date.parse(updated_at) - LATE_MS
  if (completed && !isNext || Date.parse(fired_at) >= at || wasPast) return null
  return { ...reminder, ...isNext && { due_at: next, snoozed_until: null }, completed: false, ringsAt: at.getTime() }
}

/** Whether the early alert of the open occurrence lies between these times. */
function alertsBetween({ due_at, time_zone, alert_before_ms, completed, snoozed_until }, since, now) {
  if (!due_at || !alert_before_ms || completed || snoozed_until) return false
  const due = momentOf(due_at, time_zone ?? "UTC"), at = due - alert_before_ms
  return since < at && at <= now && now < due
}

/** A node that responds sends the alert itself. */
const alertIfOffline = reminder => call("GET", "/users/me", undefined, {}, { mayRepeat: () => false })
  .catch(() => user.get() && announceUpcoming(reminder))

/** Whether an entry of the outbox ends the ringing. */
const isHandled = ({ id }) => outbox.get().some(({ reminder, problem, expected }) => reminder === id && !problem &&
  ["completed", "isGone", "snoozed_until", "fired_at", "due_at"].some(name => name in expected))

/** Runs until the function that it returns is called. reload() asks the server what rings. */
export function ringOffline(reload) {
  const count = () => updateCounts(known) // the sidebar shares these pages
  const known = followReminders({ completed: false }, count), keyOf = one => one.id + one.ringsAt
  const follow = () => known.setSources(allSources()), stops = [known.stop, storedLists.hear(follow)]
  follow()
  let probed = "", hasDiverged = false, checkedAt = Date.now()
  const check = () => {
    const own = withUnsent(known.get()).filter(one => !one.list || relationOf(one).ringsHere), since = checkedAt
    checkedAt = Date.now()
    for (const one of own.filter(one => alertsBetween(one, since, checkedAt))) alertIfOffline(one)
    const due = own.map(one => asDue(one, Date.now())).filter(Boolean), before = ringing.get()
    if (reached.get()) { // only a call finds out that the network has gone
      const overdue = due.filter(one => one.ringsAt < Date.now() - CHECK_MS).map(keyOf).join()
      if (overdue && overdue !== probed) call("GET", "/users/me").catch(() => {})
      if (hasDiverged) reload()
      probed = overdue
      hasDiverged = false
      return
    }
    const kept = [...before].filter(([, one]) => !one.ringsAt && !isHandled(one))
    hasDiverged ||= due.length > 0 || kept.length < before.size
    replace(new Map([...kept, ...due.map(one => [one.id, one])]))
    due.filter(one => before.get(one.id)?.ringsAt !== one.ringsAt).forEach(announce)
  }
  const timer = setInterval(check, CHECK_MS) // a single long timer would stand still while the computer sleeps
  stops.push(reached.hear(check), outbox.hear(() => reached.get() || check()), () => clearInterval(timer))
  stops.push(outbox.hear(count), postponed.hear(count), today.hear(count), () => counts.set({}))
  return () => stops.forEach(stop => stop())
}
