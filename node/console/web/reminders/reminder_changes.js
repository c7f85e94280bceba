/* Turns the fields of the reminder editor into the body of a PATCH. */
import { WEEKDAYS, dayFrom, isoDay, isoTime, later, monthlyOn, zone } from "../ui/dates.js"
import { oneLine } from "./quick_text.js"
import { clockIn, momentIn } from "./quick_zones.js"
import { daysAfter, firstDayOf, repeatOf, yearlyOn } from "./repeat_rule.js"

const SCHEDULE = ["due_at", "recurrence", "time_zone", "whole_series"], PREVIEW_DAYS = 3

/** A series is edited in its own time zone, where its weekdays count. */
export const zoneOf = ({ recurrence, time_zone }) => recurrence ? time_zone ?? "UTC" : zone

/** {day: "2030-01-31", time: "09:00"}, each perhaps empty. A snooze is not shown. */
export function fieldsOf(reminder, due_at = reminder.due_at) {
  if (!reminder.due_at?.includes("T")) return { day: due_at?.slice(0, 10) ?? "", time: "" }
  const clock = clockIn(zoneOf(reminder), new Date(due_at))
  return { day: isoDay(clock), time: isoTime(clock) }
}

/** The first day that has this time ahead. */
const nextDay = (time, now) => isoDay(later(now, time && new Date(isoDay(now) + "T" + time) <= now ? 1 : 0))

/** A rule that names one day of its week or month follows the series to its new day. */
export function ruleOn(rule, date) {
  const weekday = WEEKDAYS[date.getDay()], nth = Math.ceil(date.getDate() / 7)
  if (/^FREQ=WEEKLY\b/.test(rule)) return rule.replace(/BYDAY=[A-Z]{2}(?=;|$)/, "BYDAY=" + weekday)
  if (/^FREQ=YEARLY\b.*$/.test(rule)) {
    const plain = rule.replace(";BYMONTH=2;BYMONTHDAY=-1", "")
    return /;BY/.test(plain) ? rule : plain + yearlyOn(date)
  }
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
  if (title !== reminder.title) body.title = oneLine(title)
  if (content !== reminder.content.replace(/\r\n?/g, "\n")) body.content = content
  if (assignee.trim() !== (reminder.assignee ?? "")) body.assignee = assignee.trim().replace(/^@/, "") || null
  for (const name of ["public", "status"]) {
    if (name in fields && fields[name] !== reminder[name]) body[name] = fields[name]
  }
  for (const [name, value] of [["list", fields.list], ["alert_before_ms", Number(fields.alert_before_ms)]]) {
    if (name in fields && (value || null) !== (reminder[name] ?? null)) body[name] = value || null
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
  const day = fields.day || needsDay && nextDay(time, clockIn(time_zone, now))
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
  const keepsDays = recurrence === rule && day === before.day
  const next = isCustom || keepsDays ? recurrence : ruleOn(recurrence, dayFrom(firstDay))
  const startDay = keepsDays ? firstDay : isoDay(firstDayOf(next, dayFrom(firstDay), time_zone))
  const startTime = time === before.time ? usual.time : time, start = dueAt(startDay, startTime)
  const staysMoved = dueAt(firstDay, startTime) !== due_at && startDay === firstDay
  const all = { ...body, ...zoned, due_at: start, ...rule && { whole_series: true },
    ...next !== rule && { recurrence: next } }
  const changes = { all, ...staysMoved && { afterAll: { due_at } } }
  if (recurrence !== rule || zoned) return changes
  // A series has times or days, never both.
  return { ...changes, asks: true, one: !time === !before.time ? { ...body, due_at } : undefined }
}

/** The names of the members of a body that all occurrences share. */
export const sharedMembersOf = body => Object.keys(body).filter(name => ![...SCHEDULE, "status"].includes(name))

const countOf = rule => Number(/COUNT=(\d+)/i.exec(rule)?.[1] ?? 0)

/** How many occurrences follow, if the body makes a series with a count begin again. Otherwise 0. */
export const restartedCount = (reminder, body) =>
  body.whole_series && countOf(reminder.recurrence) ? countOf(body.recurrence ?? reminder.recurrence) : 0

/** The next three days of a series after these changesOf(), or fewer if it ends. null if only the server can tell. */
export function previewOf(reminder, { all, afterAll }, now = new Date()) {
  const series = { ...reminder, ...all.due_at && { occurrence_at: undefined }, ...all }, timeZone = zoneOf(series)
  if (!series.recurrence || !all.due_at && countOf(series.recurrence)) return null // how many are left is unknown
  const [start, open] = [series.occurrence_at, afterAll?.due_at].map(at => dayFrom(fieldsOf(series, at).day))
  const clock = clockIn(timeZone, now), passed = later(dayFrom(nextDay(fieldsOf(series).time, clock)), -1)
  const after = Math.max(open, passed)
  const following = daysAfter(repeatOf(series.recurrence, start, timeZone), start, after, PREVIEW_DAYS - 1)
  return following && [open, ...following]
}

/** The bodies that take back an edit, in order. null if none can: the server alone knew the rest of a count. */
export function inverseOf(reminder, body) {
  const before = names => Object.fromEntries(names.map(name => [name, reminder[name] ?? null]))
  const names = Object.keys(body).filter(name => name !== "whole_series"), { due_at, occurrence_at } = reminder
  if (!reminder.recurrence || !body.whole_series && !("recurrence" in body)) return [before(names)]
  if (countOf(reminder.recurrence)) return null
  const series = { ...before(names), due_at: (occurrence_at ?? due_at).slice(0, due_at.length), whole_series: true }
  return occurrence_at ? [series, { due_at }] : [series]
}
