/* What the VALARMs of a VTODO mean to the programs that write them. */
import ICAL from "../ical.js"
import { DAY_MS, DAY_RINGS_MS, keepPlace } from "./import_alarms.js"
import { oneLine } from "./quick_text.js"

/* An alarm must have a TRIGGER, so Apple and RFC 9074 write this one where there is no time. */
const NO_TIME = "19760401T005545Z"

const isAtPlace = alarm => alarm.first("proximity") || alarm.first("x-apple-proximity")

function placeOf(alarm, todo) {
  const apple = alarm.first("x-apple-structured-location") ?? todo.first("x-apple-structured-location")
  const names = [apple?.parameters["x-title"], ...alarm.children.map(one => one.value("name")),
    apple?.parameters["x-address"], apple?.value, ...alarm.children.map(one => one.value("url"))]
  return oneLine(names.find(Boolean)?.replace(/\\+n/gi, ", ").replace(/\\+([,;])/g, "$1") ?? "")
}

function offsetOf(trigger) {
  try {
    return 1000 * ICAL.Duration.fromString(trigger.value).toSeconds()
  } catch {
    return NaN
  }
}

/** Whole days from a day count from when that day rings: "when due" does not mean midnight. Tasks.org writes a start
 * day as 00:00:00 if DUE has a time. Any other offset names a clock time, as -PT15H does 09:00 of the day before. */
function timeFrom(base, offsetMs, start, due) {
  const isDay = base.isDay || base === start && base.wall % DAY_MS === 0, at = base.at + offsetMs
  if (!isDay || offsetMs % DAY_MS !== 0 || !due.isDay && at === due.at) return at
  return (due.isDay ? due : base).zone.instantOf(base.wall + DAY_RINGS_MS) + offsetMs
}

/** The alarms that have a time: [{at}], or all that timeOf() returns if the file gives a date. The others get a remark.
 * due: `start` or `end`, whichever the reminder takes. */
export function alarmsOf(task, todo, { start, end, due }, timeOf) {
  return todo.children.flatMap(alarm => {
    const trigger = alarm.first("trigger")
    if (isAtPlace(alarm)) return keepPlace(task, placeOf(alarm, todo)) ?? []
    if (!trigger || trigger.value === NO_TIME || /^none$/i.test(alarm.value("action"))) return []
    const time = timeOf(trigger), offsetMs = offsetOf(trigger)
    const base = /^end$/i.test(trigger.parameters.related) ? end ?? start : start ?? end
    if (time) return [time]
    if (isNaN(offsetMs)) return task.keepInNote(trigger.line, "importNotUnderstood") ?? []
    return base ? [{ at: timeFrom(base, offsetMs, start, due) }] : task.remarkOnFile("importUndatedAlarms") ?? []
  })
}
