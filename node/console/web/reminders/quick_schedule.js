/* Turns the pieces of a text (quick_pieces.js) into a due time or a series. */
import { later, midnight } from "../ui/dates.js"
import { lastDay } from "./quick_pieces.js"
import { series } from "./quick_repeats.js"
import { clockIn, momentIn } from "./quick_zones.js"

/* Titles that tell which 8 o'clock is meant. */
const EVENING = /\b(?:dinner|supper|party|drinks|concert|movie|cinema)\b/i
const MORNING = /\b(?:breakfast|wake|alarm|get up)\b/i

const FIELDS = [
  "day",
  "weekday",
  "monthday",
  "week",
  "month",
  "time",
  "part",
  "at",
  "zone",
  "every",
  "days",
  "nth",
  "except",
  "count",
  "lasts",
  "from",
  "until",
]
export const DAY_FIELDS = ["day", "weekday", "monthday", "week", "month", "at"]
export const has = (piece, fields) => fields.some(field => piece[field] !== undefined)

/** One meaning of several pieces; null: two of them say the same thing differently. */
export function merged(pieces) {
  const found = {}
  for (const piece of pieces) {
    if (piece.doubtful || FIELDS.some(field => field in piece && field in found && piece[field] !== found[field]))
      return null
    Object.assign(
      found,
      Object.fromEntries(
        [...FIELDS, "recurs", "needsTime", "literal", "isRange", "weeks"]
          .filter(field => piece[field] !== undefined)
          .map(field => [field, piece[field]]),
      ),
    )
  }
  return found
}

/** The day that the pieces name; undefined: they name none; null: they contradict each other. isOpen(day): is there
 * time left on it? */
function dayOf({ day, weeks, weekday, monthday, week, month }, now, isOpen) {
  const today = midnight(now)
  // Friday in two weeks
  if (day && weeks && weekday !== undefined) return later(midnight(day), ((weekday + 6) % 7) - ((day.getDay() + 6) % 7))
  if (day)
    return monthday || month || week !== undefined || (weekday ?? day.getDay()) !== day.getDay() ? null : midnight(day)
  if (monthday || month) {
    const inMonth = ahead =>
      new Date(
        now.getFullYear(),
        now.getMonth() + ahead,
        monthday < 0 ? lastDay(now.getFullYear(), now.getMonth() + ahead) : (monthday ?? 1),
      )
    const date = (month ? [1] : [0, 1, 2])
      .map(inMonth)
      .find(one => (!(monthday > 0) || one.getDate() === monthday) && one >= today && isOpen(one))
    return date &&
      week === undefined &&
      (weekday ?? date.getDay()) === date.getDay() &&
      (monthday || weekday === undefined)
      ? date
      : null
  }
  if (week !== undefined)
    return week === 0 && weekday === undefined
      ? null
      : later(today, 7 * week - ((now.getDay() + 6) % 7) + (((weekday ?? 1) + 6) % 7))
  if (weekday === undefined) return undefined
  const ahead = (weekday - now.getDay() + 7) % 7
  return later(today, ahead === 0 && !isOpen(today, true) ? 7 : ahead)
}

/** The hours that may be meant, the likelier one first; none if the time and the part of the day disagree. Above 23 is
 * the next day. */
function hoursOf({ time: { hour, sure }, part, literal }, title) {
  if (part === "morning") return hour < 12 ? [hour] : []
  if (part === "night" && (hour < 5 || hour === 12)) return [24 + (hour % 12)]
  if (part) return hour >= 12 ? [hour] : sure && hour > 0 && !literal ? [] : [hour + 12]
  if (sure || literal || hour === 12 || MORNING.test(title)) return [hour]
  return hour < 7 || EVENING.test(title) ? [hour + 12] : [hour, hour + 12] // at 5: few mean the morning
}

/** {first, timed, rule?}; null: the pieces make no schedule. */
export function schedule(found, title, now) {
  if (!found.zone) return localSchedule(found, title, now)
  const there = found.time && !found.until && !found.lasts && localSchedule(found, title, clockIn(found.zone, now))
  return there ? { ...there, first: momentIn(found.zone, there.first) } : null
}

function localSchedule(found, title, now) {
  const isSeries = found.every || found.recurs,
    usual = { morning: 9, afternoon: 15, evening: 19, night: 20 }[found.part]
  const hours = found.time ? hoursOf(found, title) : usual ? [usual] : null
  if (hours?.length === 0) return null
  const at = (day, hour) => new Date(day.getFullYear(), day.getMonth(), day.getDate(), hour, found.time?.minute ?? 0)
  const onDay = hours && (day => at(day, hours[0]))
  if (isSeries) return hours?.[0] > 23 && (found.days || found.weekday !== undefined) ? null : series(found, now, onDay)
  if (has(found, ["days", "nth", "except", "count", "lasts"])) return null
  if (found.at) return FIELDS.some(field => field !== "at" && field in found) ? null : { first: found.at, timed: true }
  const day = dayOf(found, now, (one, needsTime) => (onDay ? onDay(one) > now : !needsTime))
  if (day === null || day < midnight(now) || (!day && !found.time)) return null
  if (!hours) return { first: day, timed: false }
  const first = [day ?? now, ...(day ? [] : [later(now, 1)])]
    .flatMap(one => hours.map(hour => at(one, hour)))
    .find(one => one > now)
  return first ? { first, timed: true } : found.time ? null : { first: day, timed: false }
}

/** Turns the days behind "until" and "starting" into fields of a series. */
export const withRoles = (pieces, now) =>
  pieces.map(piece => {
    if (!piece.role) return piece
    const day = piece.at || piece.part ? null : dayOf(piece, now, (_, needsTime) => !needsTime)
    return day ? { [piece.role]: day } : { doubtful: true }
  })
