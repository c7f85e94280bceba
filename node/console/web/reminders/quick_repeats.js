/* Phrases of repetition, in English and French, and the rule (RFC 5545) and first day that they stand for.
 *
 * Its pieces (see quick_pieces.js) have: every ({unit, interval}), days (weekdays), nth (of the month; -1: the last),
 * except (weekdays), count (of occurrences), lasts ({count, unit}). */
import { WEEKDAYS, isoDay, later, midnight } from "../ui/dates.js"
import {
  DAY,
  MONTH,
  NUMBER,
  PART,
  find,
  longest,
  numberOf,
  partOf,
  table,
  weekdayOf,
  which,
} from "./quick_pieces.js"
import { fitsDay, ruleOf } from "./repeat_rule.js"

/* [words, frequency, how many of that] */
const UNITS = [
  ["hour|heure|h|hr", "HOURLY", 1],
  ["day|jour", "DAILY", 1],
  ["week|semaine", "WEEKLY", 1],
  ["fortnight", "WEEKLY", 2],
  ["month|mois", "MONTHLY", 1],
  ["quarter|trimestre", "MONTHLY", 3],
  ["year|an|annee", "YEARLY", 1],
]
const ADVERBS = [
  "hourly",
  "daily|quotidiennement",
  "weekly|hebdomadairement",
  "fortnightly",
  "monthly|mensuellement",
  "quarterly",
  "yearly|annually|annuellement",
]
const ORDINALS = [
  "first|1st|premier|1er",
  "second|2nd|deuxieme|2e",
  "third|3rd|troisieme|3e",
  "fourth|4th|quatrieme|4e",
  "last|dernier",
]
const UNIT = `(?:${UNITS.map(([words]) => words).join("|")})s?`,
  ORDINAL = `(?:${ORDINALS.join("|")})s?`
const EVERY = "(?:every|each|chaque|tous les|toutes les)",
  OF_MONTHS = "(?:of (?:every|each) month|de chaque mois)",
  OF_MONTH = "(?:of the month|du mois)"
const AND = "(?:,? (?:and|et|&) |, ?| ?/ ?| )(?:on |les? )?",
  DAYS = `${DAY}s?(?:${AND}${DAY}s?)*`
const WORKDAYS = [1, 2, 3, 4, 5]

const every = (unit, interval = 1) => (interval > 0 ? { every: { unit, interval } } : { doubtful: true })
const everyUnit = (row, count = 1) => every(UNITS[row][1], UNITS[row][2] * count)
const rowOf = word =>
  which(
    UNITS.map(([words]) => words),
    word,
  )
const daysIn = words =>
  words
    .split(/[\s,/&]+/)
    .map(weekdayOf)
    .filter(day => day >= 0)
const nthDay = (ordinal, day) => ({ nth: [1, 2, 3, 4, -1][which(ORDINALS, ordinal)], days: daysIn(day) })
const range = (from, to) =>
  Array.from({ length: ((weekdayOf(to) - weekdayOf(from) + 7) % 7) + 1 }, (_, i) => (weekdayOf(from) + i) % 7)

const PHRASES = table([
  ["tous les (?:15|quinze) jours", () => every("WEEKLY", 2)],
  [`${EVERY} (?:(${NUMBER}) ?)??(${UNIT})`, (now, count, unit) => everyUnit(rowOf(unit), count ? numberOf(count) : 1)],
  [`every (?:([2-9])(?:nd|rd|th)|second) (${UNIT})`, (now, count, unit) => everyUnit(rowOf(unit), Number(count ?? 2))],
  [`(?:once (?:a|per)|une fois par) (${UNIT})`, (now, unit) => everyUnit(rowOf(unit))],
  [`une? (${UNIT}) sur (${NUMBER})`, (now, unit, count) => everyUnit(rowOf(unit), numberOf(count))],
  [`(${ADVERBS.join("|")})`, (now, word) => ({ ...everyUnit(which(ADVERBS, word)), weak: true })],
  ["nightly", () => ({ ...every("DAILY"), part: "night", weak: true })],
  ["everyday", () => ({ ...every("DAILY"), weak: true })],
  [`${EVERY} (${PART})s?`, (now, name) => ({ ...every("DAILY"), part: partOf(name) })],
  [
    `${EVERY} (?:week ?day|work ?day|working day|business day|jours? ouvre|jours? de (?:la )?semaine)s?|` +
      `(?:on )?weekdays|les jours ouvres|en semaine`,
    () => ({ days: WORKDAYS, recurs: true }),
  ],
  [`${EVERY} week-?ends?|on weekends|les week-?ends`, () => ({ days: [6, 0], recurs: true })],
  [
    `${EVERY} (other )?(${DAYS})`,
    (now, other, days) => ({ days: daysIn(days), recurs: true, ...(other && every("WEEKLY", 2)) }),
  ],
  [`un (${DAY}) sur (${NUMBER})`, (now, day, count) => ({ days: daysIn(day), ...every("WEEKLY", numberOf(count)) })],
  [
    `(?:on |les )?((?=[a-z]{6,9}s\\b)${DAY}s(?:${AND}${DAY}s?)*)`,
    (now, days) => ({ days: daysIn(days), recurs: true, weak: true }),
  ],
  [`(?:on |le )?(${DAY}(?:${AND}${DAY})+)`, (now, days) => ({ days: daysIn(days) })],
  [
    `(?:${EVERY} |from |du )?(${DAY})(?: (?:to|through|thru|au) | ?[-–] ?)(${DAY})`,
    (now, from, to) =>
      range(from, to).length >= 4 ? { days: range(from, to), recurs: true, needsTime: true } : { doubtful: true },
  ],
  [`(?:except|but|sauf)(?: on| les?)? (${DAYS})`, (now, days) => ({ except: daysIn(days) })],
  [
    `${EVERY} (${ORDINAL}) (${DAY})s?( ${OF_MONTH}| ${OF_MONTHS})?`,
    (now, ordinal, day, ofMonth) =>
      ofMonth || /first|1st|last|premier|dernier/i.test(ordinal)
        ? { ...every("MONTHLY"), ...nthDay(ordinal, day) }
        : { doubtful: true },
  ], // or every other?
  [
    `(?:on )?(?:the |le )?(${ORDINAL}) (${DAY})( ${OF_MONTHS}| ${OF_MONTH})?`,
    (now, ordinal, day, monthly) => ({ ...(monthly && { recurs: true }), ...nthDay(ordinal, day) }),
  ],
  [
    `(?:on )?(?:the |le )?(?:(last day|end|dernier jour|fin)|first(?: day)?|premier(?: jour)?|(\\d{1,2})(?:st|nd|rd|` +
      `th|er)?) ${OF_MONTHS}`,
    (now, last, day) => ({ ...every("MONTHLY"), monthday: last ? -1 : Number(day ?? 1) }),
  ],
  [
    `${EVERY} (?:(last(?: day)?|end|derniers? jours?|fins?)|first(?: day)?|` +
      `premiers?(?: jours?)?|start|beginning|debuts?) (?:${OF_MONTH}|de mois)`,
    (now, last) => ({ ...every("MONTHLY"), monthday: last ? -1 : 1 }),
  ],
  [
    "(?:on )?the last day(?: of the month)?|le dernier jour(?: du mois)?",
    () => ({ monthday: -1, weak: true, bare: true }),
  ],
  [
    `${EVERY} (\\d{1,2})(?:(?:st|nd|rd|th|er)(?: ${OF_MONTH})?| ${OF_MONTH})(?! (?:of )?${MONTH}\\b)`,
    (now, day) => ({ ...every("MONTHLY"), monthday: Number(day), weak: true, bare: true }),
  ],
  [`${EVERY}(?= (?:${MONTH}\\.? \\d|\\d{1,2}(?:st|nd|rd|th|er)? (?:of )?${MONTH}\\b))`, () => every("YEARLY")],
])
/* These are parts of a series only. */
const ENDS = table([
  [
    `(?:for|pendant) (${NUMBER}) (${UNIT})`,
    (now, count, unit) => rowOf(unit) > 0 && { lasts: everyUnit(rowOf(unit), numberOf(count)).every ?? {} },
  ],
  [`(?:for )?(${NUMBER}) (?:times|fois)`, (now, count) => numberOf(count) > 0 && { count: numberOf(count) }],
])

export function repetitions(text, now) {
  const found = find(PHRASES, text, now)
  return longest(found.some(one => one.every || one.recurs) ? [...found, ...find(ENDS, text, now)] : found)
}

/** A pattern() in the terms of repeat_rule.js. */
function asRepeat({ unit, interval, days, nth, monthday }) {
  const weekdays = days?.map(day => WEEKDAYS[day]), dates = String(monthday < 0 ? 31 : monthday || "")
  return { frequency: unit, interval, weekdays, nth, among: weekdays?.join(), dates, isClamped: true }
}

const ALLOWED = {
  HOURLY: [],
  DAILY: ["except"],
  WEEKLY: ["days", "except"],
  MONTHLY: ["days", "nth", "monthday"],
  YEARLY: [],
}

/** {unit, interval, days, nth, monthday}; null if its parts contradict each other. */
function pattern(found) {
  const given = { ...found, days: found.days ?? (found.weekday === undefined ? undefined : [found.weekday]) }
  let { unit, interval } = found.every ?? { unit: found.nth ? "MONTHLY" : "WEEKLY", interval: 1 }
  if (unit === "DAILY" && interval === 1 && (found.days || found.except)) unit = "WEEKLY"
  if (["days", "nth", "monthday", "except"].some(field => given[field] && !ALLOWED[unit].includes(field))) return null
  if (
    (found.days && found.weekday !== undefined) ||
    (unit === "MONTHLY" && !given.days !== !given.nth) ||
    (given.nth && given.monthday) ||
    given.monthday > 31
  )
    return null
  if (found.except && (unit !== "WEEKLY" || (found.every?.unit === "WEEKLY" && !given.days))) return null
  const days = (found.except ? (given.days ?? [1, 2, 3, 4, 5, 6, 0]) : given.days)?.filter(
    day => !found.except?.includes(day),
  )
  return {
    unit,
    interval,
    days: days && [...new Set(days)].sort((a, b) => ((a + 6) % 7) - ((b + 6) % 7)),
    nth: given.nth,
    monthday: given.monthday,
  }
}

function lastOf(first, { unit, interval }) {
  const days = { DAILY: 1, WEEKLY: 7 }[unit],
    months = { MONTHLY: 1, YEARLY: 12 }[unit]
  return new Date(
    first.getFullYear(),
    first.getMonth() + (months ?? 0) * interval,
    first.getDate() + (days ?? 0) * interval - 1,
  )
}

function endOf({ count, lasts, until }, { unit, interval, days }, first, timed) {
  if ([count, lasts, until].filter(Boolean).length > 1) return null
  if (count || (lasts?.unit === unit && interval === 1 && !(days?.length > 1)))
    return ";COUNT=" + (count ?? lasts.interval)
  const hours = unit === "HOURLY" && { HOURLY: 1, DAILY: 24, WEEKLY: 168 }[lasts?.unit]
  if (hours) return ";COUNT=" + Math.ceil((hours * lasts.interval) / interval)
  const last = lasts ? lastOf(first, lasts) : until
  if (!last) return ""
  if (!(midnight(last) >= midnight(first))) return null
  return (
    ";UNTIL=" +
    (timed
      ? new Date(midnight(later(last, 1)) - 1000).toISOString().replace(/[-:]|\.000/g, "")
      : isoDay(last).replaceAll("-", ""))
  )
}

/** {first, timed, rule} for the merged pieces; null: they make no series. onDay(day) is the time on a day; null: there
 * is none. */
export function series(found, now, onDay) {
  const shape = pattern(found),
    from = found.from ?? found.day
  if (
    !shape ||
    found.at ||
    found.week !== undefined ||
    found.month ||
    (found.from && found.day) ||
    (found.needsTime && !onDay)
  )
    return null
  if (found.time?.hour === 24 && shape.unit !== "DAILY") return null // the night before that day, or after it?
  const { unit, interval, days, monthday } = shape,
    repeat = asRepeat(shape),
    hourly = unit === "HOURLY"
  if ((hourly && (found.isRange || (from && !onDay))) || (found.day && !fitsDay(repeat, found.day))) return null
  let first = hourly && !onDay ? new Date(now.getTime() + interval * 3600000) : null
  for (let i = 0; !first && i < 70; i++) {
    const day = later(midnight(from ?? now), i),
      due = onDay?.(day) ?? day
    if (fitsDay(repeat, day) && (!onDay || due > now)) first = due
    // its time is over today: which day is meant?
    else if (!days && !monthday && ["WEEKLY", "MONTHLY", "YEARLY"].includes(unit)) return null
  }
  const timed = hourly || Boolean(onDay),
    end = first && endOf(found, shape, first, timed)
  if (end === null) return null
  const date = repeat.dates || String(first.getDate()) // one that every month has goes without saying
  return { first, timed, rule: ruleOf({ ...repeat, dates: date > 28 ? date : "" }, first) + end }
}
