/* Dates and repetitions in words, in the reader's language and time zone. */
import { locale, say } from "../words.js"

export const zone = Intl.DateTimeFormat().resolvedOptions().timeZone
const DAY_MS = 86400000
const format = options => new Intl.DateTimeFormat(locale, options)
const clock = format({ hour: "numeric", minute: "2-digit" })
const weekday = format({ weekday: "long" }), shortWeekday = format({ weekday: "short" })
const dayOfYear = format({ day: "numeric", month: "long" }), anyDay = format({ day: "numeric", month: "long", year: "numeric" })
const full = format({ dateStyle: "full", timeStyle: "short" })
const relative = new Intl.RelativeTimeFormat(locale, { numeric: "auto" })

/** The date "2030-01-31" as a day here. */
export const dayFrom = text => new Date(text + "T00:00")
export const midnight = date => new Date(date.getFullYear(), date.getMonth(), date.getDate())
export const later = (date, days) => new Date(date.getFullYear(), date.getMonth(), date.getDate() + days, date.getHours(), date.getMinutes())
/** "2030-01-31", here. */
export const isoDay = date => [date.getFullYear(), date.getMonth() + 1, date.getDate()].map(part => String(part).padStart(2, "0")).join("-")
export const isoTime = date => [date.getHours(), date.getMinutes()].map(part => String(part).padStart(2, "0")).join(":")

const daysUntil = date => Math.round((midnight(date) - midnight(new Date())) / DAY_MS)

/** today, tomorrow, Friday, 31 January, 31 January 2030 */
export function dayInWords(date) {
  const days = daysUntil(date)
  if (Math.abs(days) <= 1) return relative.format(days, "day")
  if (days > 0 && days < 7) return weekday.format(date)
  return (date.getFullYear() === new Date().getFullYear() ? dayOfYear : anyDay).format(date)
}

export const timeInWords = date => clock.format(date)
export const inFull = date => full.format(date)

/** When something was: 14:05 today, otherwise the day. */
export const past = date => daysUntil(date) === 0 ? timeInWords(date) : dayInWords(date)

/** When a reminder is due: {at, allDay}; null: it has no date. */
export function dueOf(reminder) {
  const text = reminder.snoozed_until ?? reminder.due_at
  if (!text) return null
  const allDay = !text.includes("T")
  return { at: allDay ? dayFrom(text) : new Date(text), allDay }
}

export const dueInWords = ({ at, allDay }) => allDay ? dayInWords(at) : dayInWords(at) + " " + timeInWords(at)
/** A day is overdue when it is over. */
export const isOverdue = ({ at, allDay }) => (allDay ? later(at, 1) : at) < new Date()

// ---- repetitions: the rules that people choose here, of the many that belfry knows (RFC 5545) ----

export const WEEKDAYS = ["SU", "MO", "TU", "WE", "TH", "FR", "SA"]
const UNITS = { HOURLY: "hour", DAILY: "day", WEEKLY: "week", MONTHLY: "month", YEARLY: "year" }
export const dayName = day => day.length > 2 ? say("workingDay") : shortWeekday.format(new Date(2023, 0, 1 + WEEKDAYS.indexOf(day))) // that was a Sunday
const list = new Intl.ListFormat(locale, { type: "conjunction" })

/** What a monthly rule needs for this day of the month (-1: the last), so that it skips no shorter month. */
export const monthlyOn = day => day < 0 || day === 31 ? ";BYMONTHDAY=-1" : day > 28 ? `;BYMONTHDAY=${[28, 29, 30].filter(one => one <= day)};BYSETPOS=-1` : ""

/** "every week on Mon and Fri"; of a rule that is not so simple, "repeats". */
export function repeatInWords(rule) {
  const parts = Object.fromEntries(rule.replace(/^RRULE:/i, "").split(/[;\n]/).map(part => part.toUpperCase().split("=")))
  const { FREQ: unit, INTERVAL: count = "1", BYDAY: days, BYMONTHDAY: dates, BYSETPOS: position, UNTIL: until, COUNT: times, ...rest } = parts
  const [, nth, day] = unit === "MONTHLY" && /^(-1|[1-4])(\w\w|MO,TU,WE,TH,FR)$/.exec((position ?? "") + days) || []
  const atEnd = unit === "MONTHLY" && !days && [29, 30, 31].some(last => monthlyOn(last) === `;BYMONTHDAY=${dates}${position ? ";BYSETPOS=" + position : ""}`)
  const onDates = unit === "MONTHLY" && !days && !position && /^[\d,]+$/.test(dates) && say("onDates", { dates: list.format(dates.split(",")) })
  const simple = UNITS[unit] && (!days || nth || (unit === "WEEKLY" && days.split(",").every(day => WEEKDAYS.includes(day)))) && (atEnd || onDates || !(dates || position && !nth))
  if (!simple || Object.keys(rest).some(name => name !== "WKST")) return say("repeats")
  const every = say("every_" + UNITS[unit], { n: Number(count) })
  const on = nth ? say(nth < 0 ? "lastWeekday" : "nthWeekday", { nth: say("ordinals").split(" ")[nth - 1], day: dayName(day) }) : days ? list.format(days.split(",").map(dayName)) : dates === "-1" ? say("lastDay") : onDates
  const last = until && new Date(until.replace(/^(\d{4})(\d\d)(\d\d)(?:T(\d\d)(\d\d)\d\d)?/, (all, y, m, d, h = "00", min = "00") => `${y}-${m}-${d}T${h}:${min}`))
  return (days === "MO,TU,WE,TH,FR" && count === "1" && !nth ? say("everyWeekday") : on ? say("everyOn", { every, days: on }) : every) +
    (last > 0 ? say("repeatsUntil", { day: dayInWords(last) }) : times ? say("repeatsTimes", { n: Number(times) }) : "")
}
