/* Reads the column DATE of Todoist's CSV with quick entry's parser. That parser only looks ahead, and gives some
 * phrases another meaning. So a phrase is first rewritten, and then parsed as of a time before the day that it names.
 * For example, "yesterday 5pm" in a file of 6 January 2030 is parsed as "5 January 2030 5pm", at the end of 2029. */
import { midnight, zone } from "../ui/dates.js"
import { dateIn } from "./import_todoist_months.js"
import { understand } from "./quick.js"
import { MONTH } from "./quick_pieces.js"
import { ZONE, clockIn, ianaZone, instantIn, wallTimeIn } from "./quick_zones.js"
import { locale } from "../words.js"

const PHRASE_MAX = 200, HOUR_MS = 3600000, TITLE = "Task"
const YEAR_MIN = 1960 // a smaller number may be a time, as in "May 4 1730"
const FROM_SAVING = "importRelativeDates" // Todoist writes most dates so, and they would hide the other remarks
const pattern = (source, flags = "i") => new RegExp(source, flags)
const YEAR_FIRST = /\b(\d{4})[-/.](\d\d?)[-/.](\d\d?)(?:T|\b)/gi
const YEAR_LAST = /(?<![\d:/.-])(\d\d?)(?=\/|[.-]\d\d?[.-])([-/.])(\d\d?)(?:\2(\d{4}|\d\d)?)?(?![\d:/.-])/g
const TIMESTAMP = /^\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)? ?(Z|[+-]\d\d:?\d\d)?)?$/i
const DAY_NUMBER = "(?<![\\d:])\\d\\d?(?:st|nd|rd|th|er)?"
const NAMED_DAY = `(?:${DAY_NUMBER} (?:of )?${MONTH}\\b\\.?|\\b${MONTH}\\.? ${DAY_NUMBER}\\b)`
const STARTING = "\\b(?:starting|beginning|from|partir d[eu])\\b(?: on| from)?"
const ENDING = /\b(?:until|ending|jusqu)/i
const SERIES = /\b(?:every|each|chaque|tous|toutes|everyday|until|(?:hour|dai|week|month|quarter|year)ly)\b/i
const DAY_OF_MONTH = pattern(`${NAMED_DAY}|\\d(?:st|nd|rd|th|er)\\b|\\b(?:first|last|premier|dernier|le \\d|du mois)`)
const UNTIMED = "(?! (?:at |@ ?)?\\d)", END = "(?=$| (?:at|starting|from|until|ending|for)\\b| @| \\d+(?::| ?[ap]m))"

const fullYear = year => year?.padStart(4, year < 70 ? "20" : "19")

const FRENCH_MONTHS = { jan: "janvier", fev: "fevrier", avr: "avril", jui: "juillet" }
const REWRITES = [
  // How spreadsheets spell dates and times.
  [/(?<![\d:.])(\d\d?)\. ?([a-z]{3,})\.?(?:(?: |(?<=\.))(\d\d$|\d{4}))?/i,
    (_, day, month, year) => `${day} ${month}${year ? " " + fullYear(year) : ""}`],
  [pattern(`^(${MONTH}|mar)\\.?[-/](\\d\\d?)\\b`), "$2-$1"],
  [/(?<=\d\w{0,2}[ /-])mar\b\.?|\bmar\.?(?= \d\d?(?:st|nd|rd|th)?\b(?!:))/gi, "march"],
  [/\b(janv|fevr?|avr|juil)\b\.?/gi, (_, name) => FRENCH_MONTHS[name.slice(0, 3).toLowerCase()]],
  [pattern(`\\b(\\d\\d?)[-/](${MONTH})\\.?(?:[-/](\\d{4}|\\d\\d))?\\b`),
    (_, day, month, year) => `${day} ${month}${year ? " " + fullYear(year) : ""}`],
  [/(\d:\d\d):\d\d(?:\.\d+)?/, "$1"],
  [/(?<![\d:])\d:\d\d(?! ?[ap]\.?m)/i, "0$&"],
  // What Todoist means.
  [/^ev(?:ery)?\b ?!? ?/i, "every "],
  [/^(chaque|tous|toutes)( les)? ?!/i, "$1$2"],
  [pattern("^every afternoon" + UNTIMED), "every day at 12:00"],
  [pattern("^every night" + UNTIMED), "every day at 22:00"],
  [/^every weekend\b/i, "every saturday"],
  [pattern("^every (?:[2-4](?:nd|rd|th)|second|third|fourth) (?:mon(?!th)|tue|wed|thu|fri|sat|sun)[a-z]*" + END),
    "$& of the month"],
  [pattern("^every (\\d\\d?)(?:st|nd|rd|th)?" + END), "$1th of every month"],
  [pattern("^every (?:first|last) day" + END), "$& of the month"],
  [/^(every .*?)((?: at)? \d[\d:]* ?[ap]m|(?: at)? \d+:\d+)( until .*)/i, "$1$3$2"], // "9am until 1" is no range
  [/^yesterday|^hier/i, "1 day ago"],
  [/^avant-hier/i, "2 days ago"],
  [/^il y a (\d+) (jour|semaine)s?/i, (_, n, unit) => `${n} ${/^j/i.test(unit) ? "days" : "weeks"} ago`],
]

const months = new Intl.DateTimeFormat("en", { month: "long" })
const spelled = (year, month, day) => month < 1 || month > 12 ? "?"
  : `${Number(day)} ${months.format(new Date(2000, month - 1))} ${year ?? ""} `

/** "day" or "month": what comes first in 01/02/2030, if other dates of the file prove it. */
export function dateOrderOf(texts) {
  const dates = texts.flatMap(text => [...text?.matchAll(YEAR_LAST) ?? []]).filter(date => date[2] !== ".")
  const isDayFirst = dates.some(date => date[1] > 12), isMonthFirst = dates.some(date => date[3] > 12)
  return isDayFirst === isMonthFirst ? undefined : isDayFirst ? "day" : "month"
}

/** With names for months, or null if a date can be read in two ways. */
function withMonthNames(text, order) {
  let isAmbiguous = false
  const named = text.replace(YEAR_FIRST, (_, ...date) => spelled(...date)).replace(YEAR_LAST, (_, a, mark, b, year) => {
    const first = b > 12 ? "month" : a > 12 || mark === "." || Number(a) === Number(b) ? "day" : order
    isAmbiguous ||= !first
    return spelled(fullYear(year), ...first === "day" ? [b, a] : [a, b])
  })
  return isAmbiguous ? null : named
}

/** What understand() returns if it takes the whole phrase, with `remark`: what had to be assumed. */
function parse(phrase, saved) {
  const isSeries = SERIES.test(phrase)
  let now = /\b(?:in|dans) .*(?:hour|min|heure)/i.test(phrase) ? saved : midnight(saved), remark = FROM_SAVING
  const past = phrase.replace(/^(\d{1,4}) (day|week)s? ago/i, (_, n, unit) => {
    const day = new Date(saved.getFullYear(), saved.getMonth(), saved.getDate() - n * (/^w/i.test(unit) ? 7 : 1))
    return spelled(day.getFullYear(), day.getMonth() + 1, day.getDate()).trim()
  })
  const start = pattern(`(${isSeries ? STARTING + " " : ""}${NAMED_DAY})(?:,? (\\d{4}))?`)
  if (start.exec(past)?.[2] < YEAR_MIN) return null
  const dated = past.replace(start, (_, day, year) => {
    if (past === phrase) remark = !year && FROM_SAVING
    now = new Date(year ?? saved.getFullYear(), 0, 0, 12)
    return `${day} ${year ?? saved.getFullYear()}`
  })
  const found = understand(`${TITLE} ${dated}`, now, true), rule = found.recurrence
  if (!found.due_at || found.title !== TITLE) return null
  if (rule && !pattern(STARTING).test(phrase)) {
    const namesDays = /DAILY|BYDAY/.test(rule) || DAY_OF_MONTH.test(phrase.split(ENDING)[0])
    remark = (!namesDays || /INTERVAL|COUNT/.test(rule) || /\b(?:for|pendant)\b/i.test(phrase)) && "importNoStart"
  }
  return { ...found, remark }
}

/** The parser turns 02:30 into 03:30 on the day when the browser's zone skips that hour. Another zone may have it. */
function wallTimeOf(date, phrase) {
  const wall = wallTimeIn(zone, date), earlier = wall - HOUR_MS, hour = new Date(earlier).getUTCHours()
  const isSkipped = instantIn(zone, earlier) === date.getTime()
  return isSkipped && pattern(`(?<![\\d:])0?${hour}(?:[:h]| ?am)`).test(phrase) ? earlier : wall
}

/** The parser has worked in the browser's zone. Returns the same clock times in another. */
function inZone({ due_at, recurrence }, time_zone, phrase) {
  const move = text => new Date(instantIn(time_zone, wallTimeOf(new Date(text), phrase))).toISOString()
  return { due_at: due_at.includes("T") ? move(due_at) : due_at, time_zone,
    recurrence: recurrence?.replace(/(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)/,
      (_, y, m, dh, min, s) => move(`${y}-${m}-${dh}:${min}:${s}`).replace(/[-:]|\.000/g, "")) }
}

/** The parser chooses the year of "until 3 Jan", and the afternoon for "at 5". */
function remarkOnGuesses(task, text, phrase) {
  const { due_at, recurrence = "", time_zone } = task.fields
  const [, year] = /UNTIL=(\d{4})/.exec(recurrence) ?? [], [, end] = phrase.split(ENDING)
  if (year && end && !/\d{4}/.test(end)) task.remark("importNoYear", { text, year })
  const [, hour] = /(?:\bat |@ ?)(\d\d?)(?:\.\d\d)?(?![\d:.]| ?[ap]\.?m)/i.exec(phrase) ?? []
  const time = hour && due_at.includes("T") && new Date(wallTimeIn(time_zone, new Date(due_at))).toJSON().slice(11, 16)
  if (time && parseInt(time) !== Number(hour)) task.remark("importGuessedTime", { text, time })
}

/** The text as the parser can read it, or null. Without a language, it is taken for English. */
function translated(text, language) {
  if (!language || /^(?:en|fr)(?![a-z])/i.test(language) || TIMESTAMP.test(text)) return text
  const date = dateIn(language, text)
  return date && `${date.numeric ?? spelled(date.year, date.month, date.day)} ${date.time}`
}

/** Gives the task its date and rule, or keeps DATE in its note, under `label`. order: of dateOrderOf(). */
export function readDate(task, { DATE, DATE_LANG, TIMEZONE = zone }, { savedAt, order }, label = "DATE") {
  const written = `${label}: ${DATE}`, known = ianaZone(TIMEZONE), timeZone = known ?? zone
  const [, offset] = TIMESTAMP.exec(DATE) ?? []
  task.hasLooseDate = true // until it is read, and known not to depend on savedAt
  if (DATE.length > PHRASE_MAX) return task.keepInNote(written, "importNotUnderstood")
  const plain = translated(DATE, DATE_LANG)?.normalize("NFKC").replace(/[éû]/gi, letter => letter.normalize("NFD")[0])
  if (!plain) return task.keepInNote(written, "importOtherLanguage")
  const named = withMonthNames(offset ? plain.slice(0, -offset.length) : plain, order)?.replace(/\s+/g, " ").trim()
  if (!named) return task.keepInNote(written, "importAmbiguousDate")
  const phrase = REWRITES.reduce((text, rewrite) => text.replace(...rewrite), named)
  const found = parse(phrase, clockIn(timeZone, savedAt))
  const exact = offset && new Date(DATE).toJSON()
  if (!found || exact === null) return task.keepInNote(written, "importNotUnderstood")
  const namesZone = found.time_zone || pattern(`\\b${ZONE}$`).test(named)
  const { due_at, recurrence, time_zone = timeZone } = namesZone ? found : inZone(found, timeZone, named)
  task.fields = { due_at: exact ?? due_at, time_zone, ...recurrence && { recurrence } }
  task.hasLooseDate = Boolean(found.remark)
  if (found.remark) {
    const values = { text: DATE, day: savedAt.toLocaleDateString(locale, { dateStyle: "long", timeZone }) }
    if (found.remark === FROM_SAVING) task.remarkOnFile(FROM_SAVING, values)
    else task.remark(found.remark, values)
  }
  remarkOnGuesses(task, DATE, phrase)
  if (recurrence && DATE.includes("!")) task.keepInNote(written, "importFromCompletion")
  if (!known) task.keepInNote("TIMEZONE: " + TIMEZONE, "importUnknownZone")
}
