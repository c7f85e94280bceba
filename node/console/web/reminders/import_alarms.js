/* Turns a task's alarms into the one early alert that a reminder has.
 * Alarms are compared by the minute, because programs mark a due time with its seconds, as in 10:00:01 or 23:59:59. */
import { zone } from "../ui/dates.js"
import { instantIn, wallTimeIn } from "./quick_zones.js"
import { durationInWords } from "./reminder_text.js"

export const MINUTE_MS = 60000, DAY_MS = 86400000
export const DAY_RINGS_MS = 9 * 3600000
const ALERT_MS_MAX = 366 * DAY_MS

const minuteOf = at => Math.floor(at / MINUTE_MS) * MINUTE_MS

/** "2030-01-31 09:30", on the user's clock. */
export const clockText = at => new Date(wallTimeIn(zone, at)).toISOString().slice(0, 16).replace("T", " ")

/** When a reminder with these fields rings, or undefined. */
export const ringsAt = ({ due_at, time_zone }) =>
  due_at && (due_at.includes("T") ? Date.parse(due_at) : instantIn(time_zone, Date.parse(due_at) + DAY_RINGS_MS))

export const keepAlarm = (task, beforeMs, reason = "importAlarm") =>
  task.keepInNote(`Alarm: ${durationInWords(beforeMs, "en")} before`, reason)

const keepAlarmAt = (task, at) => task.keepInNote("Alarm: " + clockText(at), "importAlarm")

const isOnDueDay = ({ due_at, time_zone }, at) =>
  !due_at.includes("T") && at < instantIn(time_zone, Date.parse(due_at) + DAY_MS)

/** times: when the alarms of a task with a date ring. One at the due time needs no alert. One later on the day of an
 * all-day task is the user's choice, not a program's notice that it is overdue, so it stays in the note. */
export function setAlert(task, times) {
  const rings = minuteOf(ringsAt(task.fields))
  for (const beforeMs of new Set(times.map(at => rings - minuteOf(at)).sort((a, b) => a - b))) {
    if (beforeMs < 0 && isOnDueDay(task.fields, rings - beforeMs)) keepAlarmAt(task, rings - beforeMs)
    else if (beforeMs < 0) task.remarkOnFile("importLateAlarms")
    else if (beforeMs > ALERT_MS_MAX || task.fields.alert_before_ms) keepAlarm(task, beforeMs)
    else if (beforeMs > 0) task.fields.alert_before_ms = beforeMs
  }
}

/** For a task that is due at its first alarm. The user chose the later ones too, so they stay in the note. */
export function keepLaterAlarms(task, times) {
  const rings = minuteOf(ringsAt(task.fields))
  for (const at of new Set(times.map(minuteOf))) {
    if (at > rings) keepAlarmAt(task, at)
  }
}

/** An alarm that rings on arriving or leaving. Its place may have no name. */
export function keepPlace(task, name) {
  if (name && !task.notes.includes(name)) task.notes.push("Place: " + name)
  task.remark("importPlaceAlarm")
}
