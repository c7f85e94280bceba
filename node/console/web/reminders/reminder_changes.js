/* Turns the fields of the reminder editor into the body of a PATCH. */
import { WEEKDAYS, dayFrom, isoDay, isoTime, later, monthlyOn, zone } from "../ui/dates.js"
import { clockIn, momentIn } from "./quick_zones.js"

/** A series is edited in its own time zone, where its weekdays count. */
export const zoneOf = ({ recurrence, time_zone }) => recurrence ? time_zone ?? "UTC" : zone

/** {day: "2030-01-31", time: "09:00"}, each perhaps empty. A snooze is not shown. */
export function fieldsOf(reminder, due_at = reminder.due_at) {
  if (!reminder.due_at?.includes("T")) return { day: due_at?.slice(0, 10) ?? "", time: "" }
  const clock = clockIn(zoneOf(reminder), new Date(due_at))
  return { day: isoDay(clock), time: isoTime(clock) }
}

/** The first day from today on that has this time ahead, and is one of the rule's weekdays. */
function nextDay(time, rule, now) {
  const weekdays = /BYDAY=([A-Z,]+)(?:;|$)/.exec(rule)?.[1] ?? WEEKDAYS.join()
  const fits = day => weekdays.includes(WEEKDAYS[day.getDay()]) && (!time || new Date(isoDay(day) + "T" + time) > now)
  return isoDay(Array.from({ length: 8 }, (_, days) => later(now, days)).find(fits) ?? now)
}

/** A rule that names one day of its week or month follows the series to its new day. */
function ruleOn(rule, date) {
  const weekday = WEEKDAYS[date.getDay()], nth = Math.ceil(date.getDate() / 7)
  if (/^FREQ=WEEKLY\b/.test(rule)) return rule.replace(/BYDAY=[A-Z]{2}(?=;|$)/, "BYDAY=" + weekday)
  if (!/^FREQ=MONTHLY\b/.test(rule) || rule.includes("\n")) return rule
  if (rule.includes("BYDAY")) {
    const isLast = later(date, 7).getMonth() !== date.getMonth()
    return rule.replace(/BYDAY=(-1|[1-4])[A-Z]{2}(?=;|$)/,
      (_, was) => `BYDAY=${isLast && (was < 0 || nth > 4) ? -1 : nth}${weekday}`)
  }
  const plain = rule.replace(/;BYMONTHDAY=(?:28(?:,29)?(?:,30)?;BYSETPOS=-1|-1|\d+)(?=;|$)/, "")
  const staysLast = rule.includes("BYMONTHDAY=-1") && later(date, 1).getDate() === 1
  return /;BY/.test(plain) ? rule : plain + monthlyOn(staysLast ? -1 : date.getDate())
}

function detailsOf(reminder, fields) {
  const { title, content, assignee } = fields, body = {}
  if (title !== reminder.title) body.title = title
  if (content !== reminder.content.replace(/\r\n?/g, "\n")) body.content = content
  if (assignee.trim() !== (reminder.assignee ?? "")) body.assignee = assignee.trim().replace(/^@/, "") || null
  for (const name of ["public", "status"]) {
    if (name in fields && fields[name] !== reminder[name]) body[name] = fields[name]
  }
  return body
}

/** {all, afterAll?, one?, asks}: the body that changes the reminder or its whole series, one that then puts a moved
 * occurrence back, and the one that moves only the open occurrence. asks: the user must choose, or learn that there is
 * no choice. A custom rule (fields.isCustom) is taken as it is. */
export function changesOf(reminder, fields, now = new Date()) {
  const { time, recurrence, isCustom, time_zone = zoneOf(reminder) } = fields
  const before = fieldsOf(reminder), rule = reminder.recurrence ?? "", body = detailsOf(reminder, fields)
  const needsDay = (time && time !== before.time) || (recurrence && recurrence !== rule)
  const day = fields.day || needsDay && nextDay(time, recurrence, clockIn(time_zone, now))
  if (!day) return { all: before.day ? { ...body, due_at: null, time_zone: null, recurrence: null } : body }
  const isAsBefore = (day, time) => day === before.day && time === before.time && time_zone === zoneOf(reminder)
  const dueAt = (day, time) => isAsBefore(day, time) ? reminder.due_at // with its seconds
    : time ? momentIn(time_zone, new Date(day + "T" + time)).toISOString() : day
  const due_at = dueAt(day, time), moves = day !== before.day || time !== before.time
  const zoned = (!rule || time_zone !== zoneOf(reminder)) && { time_zone }
  if (!recurrence) return { all: { ...body, ...moves && { due_at, time_zone }, ...rule && { recurrence: null } } }
  if (recurrence === rule && !moves) return { all: { ...body, ...rule && zoned } }

  // What was not touched stays as the series has it, wherever the open occurrence was moved.
  const usual = fieldsOf(reminder, reminder.occurrence_at), firstDay = day === before.day ? usual.day : day
  const start = dueAt(firstDay, time === before.time ? usual.time : time)
  const next = isCustom || recurrence === rule && day === before.day ? recurrence
    : ruleOn(recurrence, dayFrom(firstDay))
  const all = { ...body, ...zoned, due_at: start, ...rule && { whole_series: true },
    ...next !== rule && { recurrence: next } }
  const changes = { all, ...start !== due_at && { afterAll: { due_at } } }
  if (recurrence !== rule || zoned) return changes
  // A series has times or days, never both.
  return { ...changes, asks: true, one: !time === !before.time ? { ...body, due_at } : undefined }
}
