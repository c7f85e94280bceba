/* The recurrence rules (RFC 5545) that the form for custom repeats can show. Quick entry and the editor both
 * write theirs with ruleOf(), and begin on a day that fitsDay() accepts. */
import { WEEKDAYS, isoDay, later, midnight, monthlyOn } from "../ui/dates.js"
import { clockIn } from "./quick_zones.js"

export const WORKING_DAYS = "MO,TU,WE,TH,FR", ALL_DAYS = WORKING_DAYS + ",SA,SU"
export const FREQUENCIES = ["DAILY", "WEEKLY", "MONTHLY", "YEARLY"]
const DAY_MS = 86400000, END_OF_FEBRUARY = ";BYMONTH=2;BYMONTHDAY=-1"
const GAP_DAYS_MAX = 62 // between two days that fit a rule
const PERIODS_MAX = 5000

function lastDayOf(until, timeZone) {
  const text = until.replace(/^(\d{4})(\d\d)(\d\d)/, "$1-$2-$3").replace(/T(\d\d)(\d\d)/, "T$1:$2:")
  return text.endsWith("Z") ? isoDay(clockIn(timeZone, new Date(text))) : text.slice(0, 10)
}

/** {nth, among}, as in "the last working day", or {dates}, or null if the rule is neither. */
function monthlyOf({ BYDAY: days, BYMONTHDAY: dates, BYSETPOS: position }) {
  if (!days && dates === "-1" && !position) return { nth: "-1", among: ALL_DAYS }
  if (!days && position === "-1" && /^28,29(,30)?$/.test(dates)) return { dates: dates.slice(-2), isClamped: true }
  if (!days) return position || dates?.includes("-") ? null : { ...dates && { dates } }
  const [, nth, among] = /^(-1|[1-4])(\D+)$/.exec((position ?? "") + days) ?? []
  const isKnown = WEEKDAYS.includes(among) || position && [WORKING_DAYS, ALL_DAYS].includes(among)
  return isKnown && !dates ? { nth, among } : null
}

/** The form's values for a rule that occurs on the day `start`. isExact: they say all that its RRULE line does.
 * isClamped: a single day of the month falls on the last day of a shorter month. */
export function repeatOf(rule, start, timeZone) {
  const lines = rule.trim().split(/\r?\n/), line = lines.find(one => /FREQ=/i.test(one)) ?? "FREQ=WEEKLY"
  const parts = Object.fromEntries(line.toUpperCase().replace("RRULE:", "").split(";").map(part => part.split("=")))
  const { FREQ, INTERVAL = "1", COUNT, UNTIL, WKST = "MO", ...by } = parts, weekday = WEEKDAYS[start.getDay()]
  const monthly = FREQ === "MONTHLY" ? monthlyOf(by) : {}
  const endsFebruary = FREQ === "YEARLY" && by.BYMONTH === "2" && by.BYMONTHDAY === "-1" && start.getMonth() === 1
  const allowed = { WEEKLY: ["BYDAY"], MONTHLY: ["BYDAY", "BYMONTHDAY", "BYSETPOS"] }[FREQ] ??
    (endsFebruary ? ["BYMONTH", "BYMONTHDAY"] : [])
  return {
    frequency: FREQUENCIES.includes(FREQ) ? FREQ : "DAILY", interval: INTERVAL,
    weekdays: FREQ === "WEEKLY" && by.BYDAY?.split(",") || [weekday],
    dates: String(start.getDate()), nth: "", among: weekday, isClamped: FREQ !== "MONTHLY", endsFebruary, ...monthly,
    end: COUNT ? "count" : UNTIL ? "until" : "", count: COUNT ?? "10", until: UNTIL ? lastDayOf(UNTIL, timeZone) : "",
    excluded: lines.filter(one => one && one !== line),
    isExact: FREQUENCIES.includes(FREQ) && Boolean(monthly) && Object.keys(by).every(name => allowed.includes(name)) &&
      (WKST === "MO" || INTERVAL === "1"),
  }
}

const datesOf = ({ dates }) => dates.match(/\d+/g)?.map(Number) ?? []

export const skipsShortMonths = repeat =>
  datesOf(repeat).some(date => date > 28) && !(repeat.isClamped && datesOf(repeat).length === 1)

export const yearlyOn = day => day.getMonth() === 1 && day.getDate() === 29 ? END_OF_FEBRUARY : ""

function monthlyPart(repeat) {
  const { nth, among } = repeat, dates = datesOf(repeat)
  if (!nth && dates.length === 0) return ""
  if (!nth && dates[0] > 28 && !skipsShortMonths(repeat)) return monthlyOn(dates[0])
  if (!nth || among === ALL_DAYS) return ";BYMONTHDAY=" + (nth || dates)
  return among === WORKING_DAYS ? `;BYDAY=${among};BYSETPOS=${nth}` : `;BYDAY=${nth}${among}`
}

/** The rule of a series that begins on the day `start`. Without weekdays or dates, it has those of that day. */
export function ruleOf(repeat, start) {
  const { frequency, interval, weekdays, end, count, until, excluded = [] } = repeat
  const rule = "FREQ=" + frequency + (interval > 1 ? ";INTERVAL=" + Number(interval) : "") +
    (frequency === "WEEKLY" && weekdays ? ";BYDAY=" + ALL_DAYS.split(",").filter(day => weekdays.includes(day)) : "") +
    (frequency === "MONTHLY" ? monthlyPart(repeat) : "") +
    (frequency === "YEARLY" ? repeat.endsFebruary && start.getMonth() === 1 ? END_OF_FEBRUARY : yearlyOn(start) : "") +
    (end === "count" ? ";COUNT=" + Number(count) : end ? ";UNTIL=" + until.replaceAll("-", "") : "")
  return excluded.length > 0 ? ["RRULE:" + rule, ...excluded].join("\n") : rule
}

function isMonthlyDay(repeat, day) {
  const last = new Date(day.getFullYear(), day.getMonth() + 1, 0).getDate(), date = day.getDate()
  if (!repeat.nth && !repeat.dates) return true
  if (!repeat.nth) return datesOf(repeat).some(one => (skipsShortMonths(repeat) ? one : Math.min(one, last)) === date)
  const dates = Array.from({ length: last }, (_, i) => i + 1)
    .filter(one => repeat.among.includes(WEEKDAYS[later(day, one - date).getDay()]))
  return dates.at(repeat.nth < 0 ? -1 : repeat.nth - 1) === date
}

/** Whether a series can begin on this day. */
export function fitsDay(repeat, day) {
  if (repeat.frequency === "WEEKLY") return repeat.weekdays?.includes(WEEKDAYS[day.getDay()]) ?? true
  return repeat.frequency !== "MONTHLY" || isMonthlyDay(repeat, day)
}

const daysFrom = (first, length) => Array.from({ length }, (_, days) => later(first, days))

/** The first day that fits the rule, from this one on. RFC 5545 counts a start that does not fit as an occurrence. */
export function firstDayOf(rule, from, timeZone) {
  const repeat = repeatOf(rule, from, timeZone)
  return repeat.isExact && daysFrom(from, GAP_DAYS_MAX).find(day => fitsDay(repeat, day)) || from
}

/** Whether a series that occurs on the day `start` also does on a later day. False if only the server can tell. */
export function occursOn(repeat, start, day) {
  const { frequency, interval, end, until } = repeat, days = Math.round((midnight(day) - midnight(start)) / DAY_MS)
  const months = 12 * (day.getFullYear() - start.getFullYear()) + day.getMonth() - start.getMonth()
  if (!repeat.isExact || repeat.excluded.length > 0 || end === "count") return false
  if (days <= 0 || end && isoDay(day) > until) return false
  if (frequency === "DAILY") return days % interval === 0
  if (frequency === "MONTHLY") return months % interval === 0 && isMonthlyDay(repeat, day)
  if (frequency === "YEARLY") {
    const isDate = repeat.endsFebruary ? later(day, 1).getDate() === 1 : day.getDate() === start.getDate()
    return months % (12 * interval) === 0 && isDate
  }
  const weeks = Math.floor((days + (start.getDay() + 6) % 7) / 7)
  return weeks % interval === 0 && fitsDay(repeat, day)
}

/** The days on which a series may occur, so many days, weeks, months or years after its start. */
function periodOf({ frequency }, start, units) {
  if (frequency === "DAILY") return [later(start, units)]
  if (frequency === "WEEKLY") return daysFrom(later(start, 7 * units), 7)
  const first = new Date(start.getFullYear(), start.getMonth() + units * (frequency === "YEARLY" ? 12 : 1))
  return daysFrom(first, 31).filter(day => day.getMonth() === first.getMonth())
}

/** Up to `wanted` days of a series that lie after the day `after`. null if only the server can tell. */
export function daysAfter(repeat, start, after, wanted) {
  if (!repeat.isExact || repeat.excluded.length > 0 || repeat.weekdays.includes("")) return null
  const endless = { ...repeat, end: "" }, found = []
  const base = repeat.frequency === "WEEKLY" ? later(start, -(start.getDay() + 6) % 7) : start
  let left = repeat.end === "count" ? repeat.count - 1 : Infinity
  for (let period = 0; period < PERIODS_MAX; period++) {
    for (const day of periodOf(repeat, base, period * repeat.interval).filter(day => occursOn(endless, start, day))) {
      if (left-- <= 0 || repeat.end === "until" && isoDay(day) > repeat.until) return found
      if (day > after && found.push(day) === wanted) return found
    }
  }
  return null
}
