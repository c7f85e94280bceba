/* Turns the fields of the reminder editor into the body of a PATCH. */
import { WEEKDAYS, dayFrom, dueOf, isoDay, isoTime, later, monthlyOn, zone } from "./dates.js"

/** {day: "2030-01-31", time: "09:00"}, each perhaps empty. A snooze is not shown. */
export function fieldsOf({ due_at }) {
  const due = dueOf({ due_at })
  return { day: due ? isoDay(due.at) : "", time: due && !due.allDay ? isoTime(due.at) : "" }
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

/** {all, one?, asks}: the body that changes the reminder or its whole series, and the one that moves only the open
 * occurrence. asks: the user must choose, or learn that there is no choice. */
export function changesOf(reminder, { title, content, day, time, recurrence, assignee }, now = new Date()) {
  const before = fieldsOf(reminder), rule = reminder.recurrence ?? "", body = {}
  if (title !== reminder.title) body.title = title
  if (content !== reminder.content.replace(/\r\n?/g, "\n")) body.content = content
  if (assignee.trim() !== (reminder.assignee ?? "")) body.assignee = assignee.trim().replace(/^@/, "") || null
  const needsDay = (time && time !== before.time) || (recurrence && recurrence !== rule)
  if (!day && needsDay) day = nextDay(time, recurrence, now)
  if (!day) return { all: before.day ? { ...body, due_at: null, time_zone: null, recurrence: null } : body }
  const moves = day !== before.day || time !== before.time
  if (moves) body.due_at = time ? new Date(day + "T" + time).toISOString() : day
  const all = { ...body, ...moves && { time_zone: zone } }
  if (recurrence !== rule) return { all: { ...all, recurrence: recurrence ? ruleOn(recurrence, dayFrom(day)) : null } }
  if (!rule || !moves) return { all }
  const moved = day === before.day && !reminder.occurrence_at ? rule : ruleOn(rule, dayFrom(day))
  return {
    asks: true,
    all: { ...all, whole_series: true, ...moved !== rule && { recurrence: moved } },
    one: !time === !before.time ? body : undefined, // a series has times or days, never both
  }
}
