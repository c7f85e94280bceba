/* A VTODO's due time, rule and early alert.
 * In the file, a rule, its EXDATEs and its RECURRENCE-IDs count from DTSTART (the "anchor"). In belfry they count from
 * the due time, so all are shifted by the distance between the two. */
import ICAL from "../ical.js"
import { DAY_MS, clockText, keepLaterAlarms, setAlert } from "./import_alarms.js"
import { alarmsOf } from "./import_ical_alarms.js"
import { icalTime, iso } from "./import_ical_times.js"
import { excerpt } from "./import_tasks.js"
import { instantIn, wallTimeIn } from "./quick_zones.js"

const CANDIDATES_MAX = 2000

const dayOf = wall => iso(wall, true)
const compact = text => text.replace(/[-:]|\.000/g, "")
const dueAt = (due, wall = due.wall) => due.isDay ? dayOf(wall) : iso(due.zone.instantOf(wall))

/** ical.js searches for ever if a rule has no next occurrence, as on 30 February. */
class BoundedIterator extends ICAL.RecurIterator {
  check_contracting_rules() {
    if (++this.candidates > CANDIDATES_MAX) throw new RangeError("no occurrence")
    return super.check_contracting_rules()
  }
}

/** {wall, skipped} of the first occurrence that is not excluded, or null. The caller applies COUNT and UNTIL. */
function firstOpen(rule, anchor, isExcluded) {
  const endless = rule.split(";").filter(part => part && !/^(?:COUNT|UNTIL)=/.test(part)).join(";")
  const iterator = new BoundedIterator({ rule: ICAL.Recur.fromString(endless), dtstart: icalTime(anchor.wall) })
  for (let skipped = 0; ; skipped++) {
    iterator.candidates = 0
    const next = iterator.next(), wall = next && Date.parse(next + "Z")
    if (!next || !isExcluded(wall)) return next && { wall, skipped }
  }
}

/** Whether the rule still means the same if its start moves from one wall time to the other. */
function survivesShift(rule, from, to) {
  if (dayOf(from) === dayOf(to)) return from === to || !/BY(?:HOUR|MINUTE|SECOND)/.test(rule)
  const [a, b] = [from, to].map(wall => new Date(wall))
  return !rule.includes("BY") && (!/MONTHLY|YEARLY/.test(rule) ||
    a.getUTCMonth() === b.getUTCMonth() && Math.max(a.getUTCDate(), b.getUTCDate()) <= 28)
}

/** What the anchor's clock shows at this time. */
function wallAt(anchor, time) {
  if (time.isDay || time.zone === anchor.zone || anchor.isDay && time.wall % DAY_MS === 0) return time.wall
  const closer = wall => wall + time.at - anchor.zone.instantOf(wall)
  return closer(closer(time.at))
}

const isSkipped = (name, wall) => wallTimeIn(name, instantIn(name, wall)) !== wall

/** Whether the zone's clocks go forward at this time, or within the next day. */
function precedesGap(zone, wall) {
  const [before, at, after] = [-DAY_MS, 0, DAY_MS].map(shift => zone.instantOf(wall + shift) - shift)
  return at === before && after < before
}

/** A series takes its time of day from its first instant. If a clock change skips that time, 02:30 has become 03:30,
 * so the rule must name it. */
function withSkippedTime(rule, { isDay, zone }, wall) {
  if (isDay || /HOURLY|BYHOUR/.test(rule) || !precedesGap(zone, wall)) return rule
  const usual = wallTimeIn(zone.name, zone.instantOf(wall - DAY_MS)) + DAY_MS // a converted zone has another clock
  if (!isSkipped(zone.name, usual)) return rule
  const clock = new Date(usual), minute = rule.includes("BYMINUTE") ? "" : ";BYMINUTE=" + clock.getUTCMinutes()
  return `${rule.replace(/;+$/, "")};BYHOUR=${clock.getUTCHours()}${minute}`
}

/** {due_at, recurrence} from the first open occurrence on, or null if none is left. Throws if a part is invalid.
 * exclusions: properties with one time each. */
function seriesOf(rule, anchor, due, exclusions, timeOf) {
  const read = property => {
    const time = timeOf(property, anchor.zone.id), wall = wallAt(anchor, time), isDay = time.isDay || anchor.isDay
    return { isDay, wall: isDay ? Date.parse(dayOf(wall) + iso(anchor.wall).slice(10)) : wall }
  }
  const shifted = wall => wall + due.wall - anchor.wall, isSubdaily = /HOURLY|BYHOUR/.test(rule)
  const write = ({ wall, isDay }) => compact(isDay && isSubdaily ? dayOf(shifted(wall)) : dueAt(due, shifted(wall)))
  const excluded = exclusions.map(read), keys = new Set(excluded.map(one => one.isDay ? dayOf(one.wall) : one.wall))
  const isExcluded = wall => keys.has(wall) || keys.has(dayOf(wall))
  const first = isExcluded(anchor.wall) ? firstOpen(rule, anchor, isExcluded) : { wall: anchor.wall, skipped: 0 }
  const [, count] = /COUNT=(\d+)/.exec(rule) ?? [], [, end] = /UNTIL=([^;]*)/.exec(rule) ?? []
  const until = end && read({ value: end })
  if (!first || first.skipped > 0 && (first.skipped >= count || first.wall > until?.wall)) return null
  const rest = withSkippedTime(rule, due, shifted(first.wall)).replace(/COUNT=\d+/, "COUNT=" + (count - first.skipped))
    .replace(/UNTIL=[^;]+/, () => "UNTIL=" + write(until))
  const later = [...new Set(excluded.filter(one => one.wall > first.wall).map(one => "EXDATE:" + write(one)))]
  return { due_at: dueAt(due, shifted(first.wall)),
    recurrence: later.length > 0 ? ["RRULE:" + rest, ...later].join("\n") : rest }
}

/** For a note. Midnight stands for its day. */
const inWords = time => time.wall % DAY_MS === 0 ? dayOf(time.wall) : clockText(time.at)

/** Sets the task's fields. closed: its completed or cancelled occurrences. Returns false if no other is left. */
export function readSchedule(task, todo, closed, timeOf) {
  const [start, end] = ["dtstart", "due"].map(name => {
    const property = todo.first(name), time = timeOf(property)
    if (property && !time) task.keepInNote(property.line, "importNotUnderstood")
    return time
  })
  const rules = todo.all("rrule"), rule = rules[0]?.value.toUpperCase()
  const followsStart = rule && start && end && !survivesShift(rule, start.wall, end.wall)
  const own = followsStart ? start : end ?? start
  const alarms = alarmsOf(task, todo, { start, end, due: own }, timeOf).sort((a, b) => a.at - b.at)
  const due = own ?? alarms[0], times = alarms.map(one => one.at)
  if (followsStart) task.keepInNote("Due: " + inWords(end), "importFollowsStart")
  else if (start && start.at !== due.at && inWords(start) !== dueAt(due)) task.keepInNote("Start: " + inWords(start))
  if (due) Object.assign(task.fields, { due_at: dueAt(due), time_zone: due.zone.name })
  if (due?.zone.remark === "importConvertedZone") task.remark(due.zone.remark, { text: excerpt(due.zone.id) })
  else if (due?.zone.remark) task.keepInNote("Time zone: " + due.zone.id, due.zone.remark)
  if (own) setAlert(task, times)
  else keepLaterAlarms(task, times)

  const written = [...rules, ...todo.all("exdate")].map(one => one.line).join("\n")
  const exclusions = todo.all("exdate").flatMap(one => one.value.split(",").map(value => ({ ...one, value })))
    .concat(closed.map(one => one.first("recurrence-id")))
  const fits = rules.length === 1 && due &&
    (!due.zone.remark || survivesShift(rule, due.wall, wallTimeIn(due.zone.name, due.at)))
  let series
  try {
    series = fits && seriesOf(rule, start ?? due, due, exclusions, timeOf)
  } catch {
    series = false
  }
  if (series === null) return false
  // Releases up to 0.8.0 stored another time for a skipped hour.
  task.hasLooseDate = series && /BYHOUR/.test(series.recurrence) && !/BYHOUR/.test(rule) ||
    due?.zone.remark === "importConvertedZone" && precedesGap(due.zone, due.wall)
  if (series) Object.assign(task.fields, series)
  else if (written) task.keepInNote(written, "importNoRule")
  return true
}
