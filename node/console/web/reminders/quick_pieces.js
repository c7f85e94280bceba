/* Finds the pieces of a text that name a day or a time, in English and French. chrono-node reads dates, clock times and
 * durations; IDIOMS has what it does not know. quick.js puts the pieces together.
 *
 * A piece is {start, end} and what it means: day (a Date), weekday (0 is Sunday), monthday (-1: the last), week and
 * month
 * (0: this one, 1: the next), time ({hour, minute, sure}), part (of the day), at (a moment), zone, or a field of
 * quick_repeats.js.
 * A `weak` piece may be ordinary words; a `doubtful` one has no single meaning. */
import { en, fr } from "../chrono.js"
import { later, midnight } from "../ui/dates.js"
import { ZONE, zoneOf } from "./quick_zones.js"
import { locale } from "../words.js"

const WEEKDAYS = [
  "sun(?:day)?|dimanche|dim\\.",
  "mon(?:day)?|lundi|lun\\.",
  "tue(?:s|sday)?|mardi",
  "wed(?:nesday)?|mercredi|mer\\.",
  "thu(?:rs?|rsday)?|jeudi|jeu\\.",
  "fri(?:day)?|vendredi|ven\\.",
  "sat(?:urday)?|samedi|sam\\.",
]
const NUMBERS = [
  "one|une?|an?",
  "two|deux|other",
  "three|trois",
  "four|quatre",
  "five|cinq",
  "six",
  "seven|sept",
  "eight|huit",
  "nine|neuf",
  "ten|dix",
  "eleven|onze",
  "twelve|douze",
]
const PARTS = {
  morning: "morning|matin",
  afternoon: "afternoon|apres[- ]midi|aprem",
  evening: "evening|soir|soiree",
  night: "night|nuit",
}
export const DAY = `(?:${WEEKDAYS.join("|")})`,
  NUMBER = `(?:\\d{1,3}|${NUMBERS.join("|")})`,
  PART = `(?:${Object.values(PARTS).join("|")})`
export const MONTH =
  "(?:jan(?:uary|vier)?|feb(?:ruary)?|fevrier|march|mars|apr(?:il)?|avril|may|mai|june?|juin|july?|juillet|" +
    "aug(?:ust)?|aout|" +
  "sep(?:t|tember|tembre)?|oct(?:ober|obre)?|nov(?:ember|embre)?|dec(?:ember|embre)?)"
const HOUR = "(\\d{1,2}|one|two|three|four|five|six|seven|eight|nine|ten|eleven|twelve)"

/** The position of the pattern that is the whole word. */
export const which = (patterns, word) =>
  patterns.findIndex(pattern => new RegExp(`^(?:${pattern})s?\\.?$`, "i").test(word))
export const weekdayOf = word => which(WEEKDAYS, word)
export const numberOf = word => (/^\d/.test(word) ? parseInt(word) : which(NUMBERS, word) + 1)
export const partOf = word => Object.keys(PARTS)[which(Object.values(PARTS), word)]
export const lastDay = (year, month) => new Date(year, month + 1, 0).getDate()

/** [[pattern, means], …] for find(). A pattern matches whole words. */
export const table = rows =>
  rows.map(([pattern, means]) => [
    new RegExp(`(?<=^|[\\s(,;])(?:${pattern})(?=$|[\\s),;!?]|[.:](?!\\S))`, "giu"),
    means,
  ])

/** The pieces for a table. means(now, …groups) gives the meaning of a match, or null. */
export const find = (rows, text, now) =>
  rows.flatMap(([pattern, means]) =>
    [...text.matchAll(pattern)].flatMap(match => {
      const meaning = means(now, ...match.slice(1))
      return meaning ? [{ start: match.index, end: match.index + match[0].length, ...meaning }] : []
    }),
  )

const clock = (hour, minute, sure) =>
  hour > 24 || minute > 59 ? { doubtful: true } : { time: { hour, minute, sure: sure || hour > 12 || hour === 0 } }
const inMinutes = (now, minutes) => ({ at: new Date(now.getTime() + minutes * 60000) })
const fraction = words =>
  !words
    ? 0
    : (/moins/i.test(words) ? -1 : 1) *
      (/quart/i.test(words) ? 15 : /demi/i.test(words) ? 30 : Number(words.match(/\d+/)))
/** Today or later. Day 0 is the last one of the month before. */
const nextDate = (now, month, day) =>
  [0, 1].map(ahead => new Date(now.getFullYear() + ahead, month, day)).find(date => date >= midnight(now))
const holiday = (now, month, day) => ({ day: nextDate(now, month, day), weak: true, alone: true })
const halfOf = (hour, minute, half) =>
  hour > 12 ? { doubtful: true } : clock((hour % 12) + (/p/i.test(half) ? 12 : 0), minute, true)

/** The start of "between 11 and 1pm". Without a half of the day of its own, it is the last such time before the end. */
function rangeStart(hour, minute, half, endHour, endHalf) {
  if (half || !endHalf || hour > 12) return half ? halfOf(hour, minute, half) : clock(hour, minute, false)
  return halfOf(hour, minute, /p/i.test(endHalf) === hour % 12 <= endHour % 12 ? "p" : "a")
}
const RANGE_END = `${HOUR}(?:[:.](\\d\\d))?(?: ?([ap])\\.?m\\.?)?`
const FRACTION = "( et demie?| et quart| moins le quart| moins \\d\\d?| ?\\d\\d)?"

const IDIOMS = table([
  [
    `(next |this |coming |this coming |ce )?(${DAY})\\.??( prochain)?`,
    (now, before, name, after) => ({
      weekday: weekdayOf(name),
      ...(/next/i.test(before) && { week: 1 }),
      weak: !before && !after,
    }),
  ],
  ["(?:the )?day after tomorrow|apres[- ]demain", now => ({ day: later(now, 2) })],
  [
    `(?<!(?:times|once|twice) )(?:in )?(${NUMBER}) weeks? from (?:(today)|(tomorrow)|(${DAY}))`,
    (now, weeks, today, tomorrow, name) => ({
      day: later(now, 7 * numberOf(weeks) + (today ? 0 : tomorrow ? 1 : (weekdayOf(name) - now.getDay() + 7) % 7)),
    }),
  ],
  ["new year'?s eve", now => holiday(now, 11, 31)],
  ["new year'?s day", now => holiday(now, 0, 1)],
  ["christmas (?:(eve)|day)", (now, eve) => holiday(now, 11, eve ? 24 : 25)],
  [
    `(?:the )?end of (${MONTH})`,
    (now, name) => {
      const month = READERS.en.parse("1 " + name, now)[0]?.start.get("month")
      return month && { day: nextDate(now, month, 0), weak: true }
    },
  ],
  [`(${DAY}) en huit`, (now, name) => ({ day: later(now, ((weekdayOf(name) - now.getDay() + 7) % 7) + 7) })],
  ["tonight|ce soir|cette nuit", now => ({ day: now, part: "night" })],
  [`(?:this|cet?) (${PART})`, (now, name) => ({ day: now, part: partOf(name) })],
  [
    `(in the |at |du |de l'|l'|le |au |en |dans la )?(${PART})`,
    (now, before, name) => ({ part: partOf(name), weak: !before }),
  ],
  ["(this )?week|(?:de )?(cette) semaine", (now, ...named) => named.some(Boolean) && { week: 0 }],
  ["(?:of )?next week|(?:de )?(?:la )?semaine prochaine", () => ({ week: 1 })],
  ["(?:of )?next month|(?:le |du )?mois prochain", () => ({ month: 1 })],
  ["(?:this|(?:on|at|over) the|ce) week-?end", now => ({ day: later(now, now.getDay() === 0 ? 0 : 6 - now.getDay()) })],
  ["(?:the )?end of (?:the |this )?month|(?:la |en )?fin d[ue] mois", () => ({ monthday: -1 })],
  [
    "(?:the (\\d{1,2})(?:st|nd|rd|th)|le (\\d{1,2})(?:er)?)(?: of the month| du mois)?",
    (now, english, french) =>
      (english ?? french) > 0 && (english ?? french) < 32
        ? { monthday: Number(english ?? french), weak: true, bare: true }
        : null,
  ],
  [`in (${NUMBER}) (?:hours? and a half|and a half hours)`, (now, hours) => inMinutes(now, 60 * numberOf(hours) + 30)],
  [
    `(?:dans|in) (${NUMBER}) ?(?:h|heures?)${FRACTION}(?: ?min(?:utes)?)?`,
    (now, hours, more) => inMinutes(now, 60 * numberOf(hours) + fraction(more)),
  ],
  ["dans une demie?[- ]heure", now => inMinutes(now, 30)],
  ["dans un quart d'heure|in a quarter of an hour", now => inMinutes(now, 15)],
  [
    `between ${RANGE_END} (?:and|&) ${RANGE_END}`,
    (now, hour, minute, half, endHour, endMinute, endHalf) => ({
      ...rangeStart(numberOf(hour), Number(minute ?? 0), half, numberOf(endHour), endHalf),
      isRange: true,
      weak: !half && !endHalf,
      bare: true,
      alone: !half && !endHalf && !minute && !endMinute, // a number between 2 and 4
    }),
  ],
  [
    "entre (\\d{1,2}) ?(?:h(?:eures)? ?(\\d\\d)?)? et \\d{1,2} ?h(?:eures| ?\\d\\d)?",
    (now, hour, minute) => ({ ...clock(Number(hour), Number(minute ?? 0), false), literal: true, isRange: true }),
  ],
  ["(\\d{1,2}):(\\d\\d)([ap])", (now, hour, minute, half) => halfOf(Number(hour), Number(minute), half)],
  // "6p" needs the word before it: "seat 4a" is no time.
  [`(?<=\\b(?:at|${DAY}|today|tomorrow) )(\\d{1,2})([ap])`, (now, hour, half) => halfOf(Number(hour), 0, half)],
  ["eod|cob|(?:the )?end of (?:the |business )?day|close of business", () => ({ ...clock(17, 0, true), weak: true })],
  ["eow|(?:the )?end of (?:the |this )?week", now => ({ day: later(now, (12 - now.getDay()) % 7), weak: true })],
  ["eom", () => ({ monthday: -1, weak: true })],
  ["tmw|tomo|tmrrw|2mor+ow?|2moro", now => ({ day: later(now, 1) })],
  [
    `(?<=(?:\\d|\\d ?[ap]\\.?m\\.?|\\d[aph]|noon|midnight) )(${ZONE})`,
    (now, words) => zoneOf(words) && { zone: zoneOf(words), weak: true, bare: true },
  ],
  ["dans quinze jours", now => ({ day: later(now, 15) })],
  ["dans un an", now => ({ day: monthsLater(now, 12) })],
  ["(?:12 )?noon|midday", () => ({ ...clock(12, 0, true), weak: true })],
  [`midi${FRACTION}`, (now, more) => clock(12, fraction(more), true)],
  ["(?:12 )?midnight|minuit", () => ({ ...clock(24, 0, true), weak: true })], // midnight snack
  [
    `(?:à|a|vers) (${NUMBER}) ?(?:h|heures?)${FRACTION}`,
    (now, hour, more) => ({ ...clock(numberOf(hour), fraction(more), false), literal: true }),
  ],
  [
    `(half past|(?:a )?quarter past|(?:a )?quarter to) ${HOUR}`,
    (now, words, hour) => clock(numberOf(hour), /half/i.test(words) ? 30 : /past/i.test(words) ? 15 : -15),
  ],
  [
    `${HOUR} (?:o'clock|(thirty))`,
    (now, hour, half) => ({ ...clock(numberOf(hour), half ? 30 : 0), weak: Boolean(half) }),
  ],
  [`(?:at |around |@ ?)${HOUR}`, (now, hour) => ({ ...clock(numberOf(hour), 0), weak: true, bare: true })],
  ["à (\\d{1,2})", (now, hour) => ({ ...clock(Number(hour), 0), weak: true, bare: true, literal: true })],
  [
    `(?<=(?:\\d ${MONTH}|${MONTH} \\d\\d?|at) )(0\\d|1\\d)([0-5]\\d)`,
    (now, hour, minute) => minute % 15 === 0 && { ...clock(Number(hour), Number(minute), true), first: true },
  ], // 14 June 1900
])

/** 31 January and a month is the last day of February. */
function monthsLater(now, count) {
  const year = now.getFullYear(),
    month = now.getMonth() + count
  return new Date(year, month, Math.min(now.getDate(), lastDay(year, month)))
}

const dayFirst =
  new Intl.DateTimeFormat(locale).formatToParts().find(({ type }) => type === "day" || type === "month").type === "day"
/* Parsers alone. chrono's refiners would merge the pieces, and guess where they do not fit. */
const reader = ({ parsers }) => new en.Chrono({ parsers, refiners: [] })
const READERS = { en: reader(en.casual), fr: reader(fr.casual), numbers: reader(dayFirst ? en.GB : en.casual) }

function duration(words, { start }, now) {
  if (/\dM$/.test(words) || /\d ?s$|sec/i.test(words)) return null // invest in 3M
  if (/few|several|couple|quelques|half|demi/i.test(words) && !/^in half an hour$/i.test(words))
    return { doubtful: true }
  if (/(?:\d|\b)(?:h|hrs?|hours?|heures?|m|mins?|minutes?)\b/i.test(words))
    return { at: start.date(), weak: /\dm$/.test(words), bare: true }
  const date = start.date(),
    overflowed = !/day|week|jour|semaine|\d[dw]\b/i.test(words) && date.getDate() < now.getDate()
  return {
    day: overflowed ? new Date(date.getFullYear(), date.getMonth(), 0) : date,
    weeks: /^\S+ \S+ (?:week|semaine)s?$/i.test(words),
  }
}

function calendarDay(words, { start, end }, now) {
  const month = start.get("month") - 1,
    day = start.get("day"),
    sureOfYear = start.isCertain("year")
  let year = sureOfYear ? start.get("year") : now.getFullYear()
  while (
    !sureOfYear &&
    year < now.getFullYear() + 8 &&
    (day > lastDay(year, month) || new Date(year, month, day) < midnight(now))
  )
    year++
  if (end || day > lastDay(year, month)) return { doubtful: true }
  const isNumeric = !/[a-z]{3}/i.test(words),
    isFraction = isNumeric && !sureOfYear && day <= 12
  return {
    day: new Date(year, month, day),
    weak: !/\d{4}|\d(?:st|nd|rd|th|er)/i.test(words),
    bare: isNumeric,
    alone: isFraction,
  }
}

function clockTime(words, { start, end }) {
  const half = /\d ?[ap]\.?m/i.test(words),
    french = /\dh/i.test(words),
    led = /^(?:at|from|à)/i.test(words)
  if (!half && !french && !/\d:\d\d/.test(words) && !(led && (end || /\d\.\d\d/.test(words)))) return null // a number
  const hour = start.get("hour"),
    minute = start.get("minute"),
    weak = !half && !led
  const sure = half || /morning|afternoon|night|^\D*0\d/i.test(words)
  // Alone, John 3:16 is no time; and "run 2h tomorrow" names a duration.
  return {
    ...clock(hour, minute, sure),
    literal: french,
    isRange: Boolean(end),
    weak,
    alone: weak && minute % 5 > 0,
    ...(weak && french && hour < 7 && { never: true }),
  }
}

function meaningOf(result, language, now) {
  const words = result.text.trim(),
    { start } = result
  // the order of 6/7 is the locale's
  if ((language === "numbers") !== (start.isCertain("day") && !/[a-z]/i.test(words))) return null
  if (/^(?:in|within|dans) /i.test(words) && !new RegExp(MONTH + "\\b", "i").test(words))
    return duration(words, result, now)
  if (/^(?:today|tomorrow|tmrw?|demain|aujourd'hui)$/i.test(words)) return { day: start.date() }
  if (!/\d/.test(words) && !new RegExp(`\\w[ -].*\\b${MONTH}\\b|\\b${MONTH} \\w`, "i").test(words)) return null
  if (start.tags().has("result/relativeDate") || (start.isCertain("day") && start.isCertain("hour"))) return null
  if (start.isCertain("hour")) return language === "en" || /\dh/i.test(words) ? clockTime(words, result) : null
  return start.isCertain("day") && start.isCertain("month") ? calendarDay(words, result, now) : null
}

function byChrono(text, now) {
  return Object.entries(READERS).flatMap(([language, chrono]) =>
    chrono.parse(text, now).flatMap(result => {
      const meaning = meaningOf(result, language, now),
        words = result.text.replace(/(?<![ap]\.m)[\s,.]+$/i, "").trimEnd()
      const start = result.index + words.length - words.trimStart().length,
        last = result.index + words.length
      const end = last + (meaning?.day && /^\. (?:à|at|\d)/.test(text.slice(last)) ? 1 : 0) // 3 déc. à 9h
      const isWhole = /^$|[\s(,;@]/.test(text[start - 1] ?? "") && /^(?:$|[\s),;!?]|[.:](?!\S))/.test(text.slice(end))
      return meaning && isWhole ? [{ start, end, ...meaning }] : []
    }),
  )
}

/** The text with blanks in place of these pieces. */
export const without = (text, pieces, blank = " ") =>
  pieces.reduce((rest, { start, end }) => rest.slice(0, start) + blank.repeat(end - start) + rest.slice(end), text)

/** Of pieces that overlap, the longest one. */
export function longest(pieces) {
  const kept = []
  for (const one of [...pieces].sort((a, b) => b.end - b.start - (a.end - a.start))) {
    if (kept.every(other => one.end <= other.start || other.end <= one.start)) kept.push(one)
  }
  return kept
}

/** The text must have no accents but à. */
export function daysAndTimes(text, now) {
  const idioms = find(IDIOMS, text, now)
  // chrono would take the hour of "3 July 10 am" for a year.
  const times = [...text.matchAll(/(?<=[a-z]{3}\.?,? )\d\d(?= ?[ap]\.?m\b|[:h])/gi)].map(({ index }) => ({
    start: index,
    end: index + 2,
  }))
  const rest = without(
    text,
    idioms.filter(one => one.first),
    "§",
  )
  return longest([
    ...idioms,
    ...byChrono(rest, now).filter(one => !one.day || !times.some(({ start }) => one.start < start && start < one.end)),
    ...(times.length > 0 ? byChrono(without(rest, times, "§"), now).filter(one => one.day) : []),
  ])
}
