/* The recurrence rules (RFC 5545) that the form for custom repeats can show. */
import { WEEKDAYS, isoDay, later, midnight } from "../ui/dates.js"
import { clockIn } from "./quick_zones.js"

export const WORKING_DAYS = "MO,TU,WE,TH,FR", ALL_DAYS = WORKING_DAYS + ",SA,SU"
export const FREQUENCIES = ["DAILY", "WEEKLY", "MONTHLY", "YEARLY"]
const DAY_MS = 86400000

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

/** The form's values for a rule that occurs on the day `start`. isExact: they say all that its RRULE line does. */
export function repeatOf(rule, start, timeZone) {
  const lines = rule.trim().split(/\r?\n/), line = lines.find(one => /FREQ=/i.test(one)) ?? "FREQ=WEEKLY"
  const parts = Object.fromEntries(line.toUpperCase().replace("RRULE:", "").split(";").map(part => part.split("=")))
  const { FREQ, INTERVAL = "1", COUNT, UNTIL, WKST = "MO", ...by } = parts, weekday = WEEKDAYS[start.getDay()]
  const monthly = FREQ === "MONTHLY" ? monthlyOf(by) : {}
  const allowed = { WEEKLY: ["BYDAY"], MONTHLY: ["BYDAY", "BYMONTHDAY", "BYSETPOS"] }[FREQ] ?? []
  return {
    frequency: FREQUENCIES.includes(FREQ) ? FREQ : "DAILY", interval: INTERVAL,
    weekdays: FREQ === "WEEKLY" && by.BYDAY?.split(",") || [weekday],
    dates: String(start.getDate()), nth: "", among: weekday, ...monthly,
    end: COUNT ? "count" : UNTIL ? "until" : "", count: COUNT ?? "10", until: UNTIL ? lastDayOf(UNTIL, timeZone) : "",
    excluded: lines.filter(one => one && one !== line),
    isExact: FREQUENCIES.includes(FREQ) && Boolean(monthly) && Object.keys(by).every(name => allowed.includes(name)) &&
      (WKST === "MO" || INTERVAL === "1"),
  }
}

const datesOf = ({ dates }) => dates.match(/\d+/g)?.map(Number) ?? []

function monthlyPart(repeat) {
  const { nth, among, isClamped } = repeat, dates = datesOf(repeat)
  if (!nth && isClamped) return `;BYMONTHDAY=${[28, 29, 30].filter(day => day <= dates[0])};BYSETPOS=-1`
  if (!nth || among === ALL_DAYS) return ";BYMONTHDAY=" + (nth || dates)
  return among === WORKING_DAYS ? `;BYDAY=${among};BYSETPOS=${nth}` : `;BYDAY=${nth}${among}`
}

export function ruleOf(repeat) {
  const { frequency, interval, weekdays, end, count, until, excluded } = repeat
  const rule = "FREQ=" + frequency + (interval > 1 ? ";INTERVAL=" + Number(interval) : "") +
    (frequency === "WEEKLY" ? ";BYDAY=" + ALL_DAYS.split(",").filter(day => weekdays.includes(day)) : "") +
    (frequency === "MONTHLY" ? monthlyPart(repeat) : "") +
    (end === "count" ? ";COUNT=" + Number(count) : end ? ";UNTIL=" + until.replaceAll("-", "") : "")
  return excluded.length > 0 ? ["RRULE:" + rule, ...excluded].join("\n") : rule
}

function isMonthlyDay(repeat, day) {
  const last = new Date(day.getFullYear(), day.getMonth() + 1, 0).getDate(), date = day.getDate()
  if (!repeat.nth) return datesOf(repeat).some(one => (repeat.isClamped ? Math.min(one, last) : one) === date)
  const dates = Array.from({ length: last }, (_, i) => i + 1)
    .filter(one => repeat.among.includes(WEEKDAYS[later(day, one - date).getDay()]))
  return dates.at(repeat.nth < 0 ? -1 : repeat.nth - 1) === date
}

/** Whether a series that occurs on the day `start` also does on a later day. False if only the server can tell. */
export function occursOn(repeat, start, day) {
  const { frequency, interval, end, until } = repeat, days = Math.round((midnight(day) - midnight(start)) / DAY_MS)
  const months = 12 * (day.getFullYear() - start.getFullYear()) + day.getMonth() - start.getMonth()
  if (!repeat.isExact || repeat.excluded.length > 0 || end === "count") return false
  if (days <= 0 || end && isoDay(day) > until) return false
  if (frequency === "DAILY") return days % interval === 0
  if (frequency === "MONTHLY") return months % interval === 0 && isMonthlyDay(repeat, day)
  if (frequency === "YEARLY") return months % (12 * interval) === 0 && day.getDate() === start.getDate()
  const weeks = Math.floor((days + (start.getDay() + 6) % 7) / 7)
  return weeks % interval === 0 && repeat.weekdays.includes(WEEKDAYS[day.getDay()])
}
