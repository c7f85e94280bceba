/* Finds the schedule in what somebody types for a new reminder: "call Mum tomorrow at 18:00", in English and French. The
 * rest is the title. A schedule counts only if all of it is understood. It needs chrono-node: load this module on demand. */
import { isoDay, later, midnight, zone } from "./dates.js"
import { DAY, MONTH, PART, daysAndTimes, lastDay, without } from "./quick_pieces.js"
import { repetitions, series } from "./quick_repeats.js"

const words = (pattern, before = "(?:^|[^\\p{L}\\d])", after = "(?![\\p{L}\\d])") => new RegExp(`${before}(${pattern})${after}`, "iu")
const leading = pattern => words(pattern, "(?<=^|[\\s(,])", " *$"), following = pattern => words(pattern, "^[\\s,]*")

const QUOTED = /"[^"]*"|“[^”]*”|«[^»]*»|„[^“]*“/g
const NAMES = /\b(?:black|good|cyber|easter|ash|palm|shrove|super) [a-z]+day\b|\b(?:vendredi|jeudi) saint\b|\bmardi gras\b|\bthé/gi
const LEAD = leading("(?:due )?(?:on the|on|at|by the|by|around)|due|@|the|le|à|vers|d'ici")
const UNTIL = leading("(?:until|till|through|ending(?: on)?)(?: the)?|jusqu'(?:à|a|au)")
const FROM = leading("(?:starting|beginning)(?: on| from| at)?(?: the)?|from|(?:à|a) partir d[eu]")
/* A weak piece may stand before these words, and not behind those. */
const CONNECTS = following("$|[.;:!?)–-]|with|about|to|for|at|in|on|re|avec|pour|chez|à|au|dans|en"), NOUN = leading("the|a|my|our|your|his|her|their|un|une|du|des|mon")
/* Words that change what a piece beside them means. */
const BEFORE = leading("before|after|since|until|till|through|from|to|for|of|past|between|and|or|not|except|last|next|this|other|early|late|" +
  "avant|apres|depuis|jusqu'(?:à|au)|pour|entre|et|ou|pas|sauf|dernier|prochain|\\d+(?:st|nd|rd|th)|[-–/+]|(?:a|\\d+|two|three) (?:day|week|month|fortnight)s?")
const AFTER = following("\\d+\\w*|[-–/+] ?\\d+|(?:at|à|a|and|et|or|ou|to|until|from|de|on|the|on the|in|dans|vers|around|by|before|after|avant|apres) (?:\\d+\\w*|half|a half|quarter|demie?|quart|two|three|four|five|six|seven|eight|nine|ten|eleven|twelve|twenty)|" +
  "or|ou|ago|after|before|early|late|week|thirty|fifteen|forty|[ap]\\.?m|moins|dernier|suivant|en huit|tot|tard|(?:at |à |au )?(?:lunch(?:time)?|dinner|dawn|dusk|sunrise|sunset|bedtime)(?= *$)|" +
  `(?:and|et)(?: the| in the| at| le)? ${PART}s?|${MONTH} \\d+|(?:in|of|en) ${MONTH}|` + "utc|gmt|[ecmp][sd]?t|ces?t|bst|ist|jst|\\p{L}+ time|heure de")
/* What the title of a schedule cannot have, of one without a day, and of a series. */
const REPEATS = words("every|everyday|each (?:day|week|month|year)|(?:bi-?)?(?:hour|dai|night|week|month|year|quarter|fortnight)ly|annually|twice|(?:times|once) (?:a|per)|" +
  `alternate|repeat(?:s|ing)?|recurring|weekdays|weekends|chaque|(?:tous|toutes) les (?:\\d+|${PART}s|jours|semaines|mois|ans)|fois par|sur deux|quotidien(?:ne)?|hebdo(?:madaire)?|mensuel(?:le)?|yesterday|hier`)
const DAYS = words(`(?:mon|tu|we[dn]|th[ur]|fr|sat|sun)[a-z]*day|to?m+or+ow?|2mor+ow|tmw|tonite|dem[ae]?in|auj|week-?end|weeks?|days?|months?|years?|semaines?|jours?|mois|annee|fortnight|eve|veille|lendemain|` +
  `christmas|xmas|easter|thanksgiving|halloween|noel|paques|(?:in|en|of|early|late|mid|next|fin|debut|\\d+)[ -]${MONTH}|${MONTH} \\d+|\\d+(?:st|nd|rd|th|er)|\\d+[/.-]\\d+`)
const SHORT_DAY = /\b(?:lun|mar|mer|jeu|ven|sam|dim) +§/ // but Sam is a name
const LIMITS = words(`${DAY}s|except|unless|until|till|starting|during|only|through|sauf|jusqu'\\p{L}+|pendant|partir d[eu]|holidays|feries|summer|winter|ete|hiver`)
const TIMES = words("\\d+ ?[ap]\\.?m|(?:at|à) \\d+[:h.]\\d+|o'clock")
const EVENING = words("dinner|supper|party|drinks|concert|movie|cinema"), MORNING = words("breakfast|wake|alarm|get up")

const FIELDS = ["day", "weekday", "monthday", "week", "month", "time", "part", "at", "every", "days", "nth", "except", "count", "lasts", "from", "until"]
const DAY_FIELDS = ["day", "weekday", "monthday", "week", "month", "at"]
const has = (piece, fields) => fields.some(field => piece[field] !== undefined)

/** Of the same length, without accents but à, unusual spaces and apostrophes, and with ¤ for what is no date in any case. */
const simplified = text => text.replace(QUOTED, all => "¤".repeat(all.length)).replace(NAMES, all => "¤".repeat(all.length))
  .replace(/\s/g, " ").replaceAll("’", "'").replace(/[áâçèéêëîïôùûü]/gi, letter => letter.normalize("NFD")[0])

/** The pieces in their order, each with the preposition before it. */
function piecesOf(text, now) {
  const repeats = repetitions(text, now), isSeries = repeats.some(one => one.every || one.recurs)
  const pieces = [...repeats, ...daysAndTimes(without(text, repeats, "§"), now)].sort((a, b) => a.start - b.start)
  return pieces.map((piece, i) => {
    const edge = pieces[i - 1]?.end ?? 0, before = text.slice(edge, piece.start), isDay = has(piece, DAY_FIELDS)
    const role = isSeries && isDay && (UNTIL.test(before) ? "until" : FROM.test(before) && "from")
    const starts = isSeries && piece.time && FROM.exec(before) || piece.literal && leading("de").exec(before)
    const lead = role ? (role === "until" ? UNTIL : FROM).exec(before) : starts || LEAD.exec(before), own = /^(?:on|at|from|les) /i.test(text.slice(piece.start))
    const isArticle = /^(?:the|le)$/i.test(lead?.[1]), isHabit = isArticle && piece.weekday !== undefined // "le lundi", "the Friday club"
    if (isHabit && /the/i.test(lead[1])) return piece
    return { ...piece, role, isHabit, start: lead ? edge + lead.index : piece.start, led: (lead && !isArticle) || own, alone: piece.alone && !lead && !own }
  })
}

/** Whether a piece is meant as a date: a weak one has a preposition or another piece beside it, or no word behind it. */
function counts(piece, i, pieces, text) {
  if (!piece.weak) return !(/^(?:Today|Tomorrow|Tonight)$/.test(text.slice(piece.start, piece.end)) && /\S +\p{Lu}\S* $/u.test(text.slice(0, piece.start))) // USA Today
  const touches = (a, b) => a && b && /^[\s,]*$/.test(text.slice(a.end, b.start))
  const left = touches(pieces[i - 1], piece), right = touches(piece, pieces[i + 1]), before = text.slice(0, piece.start), after = text.slice(piece.end)
  if (piece.never || (piece.alone && !left && !right) || (!left && NOUN.test(before))) return false
  if (piece.part && !left && !right) return false
  if (/^\w+day$/i.test(text.slice(0, piece.end)) && pieces.slice(1).every(one => one.time) && pieces[1]?.led) return true // Sunday call Mum at 6pm
  if (right && (!pieces[i + 1].part || counts(pieces[i + 1], i + 1, pieces, text))) return true
  const opens = left && without(before, pieces.slice(0, i)).trim() === "" && !/^ \p{Lu}/u.test(after) // tomorrow at 8 call Bob
  return CONNECTS.test(after) || /^\s*[,.;:!?)]/.test(after) || (!piece.bare && !piece.part && (piece.led || left)) || opens || (piece.part && left && !pieces[i - 1].weak)
}

/** One meaning of several pieces; null: two of them say the same thing differently. */
function merged(pieces) {
  const found = {}
  for (const piece of pieces) {
    if (piece.doubtful || FIELDS.some(field => field in piece && field in found && piece[field] !== found[field])) return null
    Object.assign(found, Object.fromEntries([...FIELDS, "recurs", "needsTime", "literal", "isRange", "weeks"].filter(field => piece[field] !== undefined).map(field => [field, piece[field]])))
  }
  return found
}

/** The day that the pieces name; undefined: they name none; null: they contradict each other. isOpen(day): is there time left on it? */
function dayOf({ day, weeks, weekday, monthday, week, month }, now, isOpen) {
  const today = midnight(now)
  if (day && weeks && weekday !== undefined) return later(midnight(day), (weekday + 6) % 7 - (day.getDay() + 6) % 7) // Friday in two weeks
  if (day) return monthday || month || week !== undefined || (weekday ?? day.getDay()) !== day.getDay() ? null : midnight(day)
  if (monthday || month) {
    const inMonth = ahead => new Date(now.getFullYear(), now.getMonth() + ahead, monthday < 0 ? lastDay(now.getFullYear(), now.getMonth() + ahead) : monthday ?? 1)
    const date = (month ? [1] : [0, 1, 2]).map(inMonth).find(one => (!(monthday > 0) || one.getDate() === monthday) && one >= today && isOpen(one))
    return date && week === undefined && (weekday ?? date.getDay()) === date.getDay() && (monthday || weekday === undefined) ? date : null
  }
  if (week !== undefined) return week === 0 && weekday === undefined ? null : later(today, 7 * week - (now.getDay() + 6) % 7 + ((weekday ?? 1) + 6) % 7)
  if (weekday === undefined) return undefined
  const ahead = (weekday - now.getDay() + 7) % 7
  return later(today, ahead === 0 && !isOpen(today, true) ? 7 : ahead)
}

/** The hours that may be meant, the likelier one first; none if the time and the part of the day disagree. Above 23 is the next day. */
function hoursOf({ time: { hour, sure }, part, literal }, title) {
  if (part === "morning") return hour < 12 ? [hour] : []
  if (part === "night" && (hour < 5 || hour === 12)) return [24 + hour % 12]
  if (part) return hour >= 12 ? [hour] : sure && hour > 0 && !literal ? [] : [hour + 12]
  if (sure || literal || hour === 12 || MORNING.test(title)) return [hour]
  return hour < 7 || EVENING.test(title) ? [hour + 12] : [hour, hour + 12] // at 5: few mean the morning
}

/** {first, timed, rule?}; null: the pieces make no schedule. */
function schedule(found, title, now) {
  const isSeries = found.every || found.recurs, usual = { morning: 9, afternoon: isSeries ? 15 : null, evening: 20, night: 20 }[found.part]
  const hours = found.time ? hoursOf(found, title) : usual ? [usual] : null
  if (hours?.length === 0) return null
  const at = (day, hour) => new Date(day.getFullYear(), day.getMonth(), day.getDate(), hour, found.time?.minute ?? 0)
  const onDay = hours && (day => at(day, hours[0]))
  if (isSeries) return hours?.[0] > 23 && (found.days || found.weekday !== undefined) ? null : series(found, now, onDay)
  if (has(found, ["days", "nth", "except", "count", "lasts"])) return null
  if (found.at) return FIELDS.some(field => field !== "at" && field in found) ? null : { first: found.at, timed: true }
  const day = dayOf(found, now, (one, needsTime) => onDay ? onDay(one) > now : !needsTime)
  if (day === null || day < midnight(now) || (!day && !found.time)) return null
  if (!hours) return { first: day, timed: false }
  const first = [day ?? now, ...(day ? [] : [later(now, 1)])].flatMap(one => hours.map(hour => at(one, hour))).find(one => one > now)
  return first ? { first, timed: true } : found.time ? null : { first: day, timed: false }
}

/** Whether the title has words that belong to the schedule. rest: the text with § for the pieces that count. */
function isPartial(found, rest, others) {
  const isSeries = found.every || found.recurs, hasDay = has(found, DAY_FIELDS), bits = rest.split(/§+(?:[\s,]+§+)*/)
  if (bits.some((bit, i) => (i > 0 && AFTER.test(bit)) || (i < bits.length - 1 && BEFORE.test(bit)))) return true
  if (REPEATS.test(rest) || TIMES.test(rest) || (isSeries && LIMITS.test(rest)) || ((isSeries || !hasDay) && (DAYS.test(rest) || SHORT_DAY.test(rest)))) return true
  return others.some(one => one.time ? !found.time : one.part ? found.time && !found.time.sure && !found.part : !hasDay || one.every || one.recurs)
}

/** Turns the days behind "until" and "starting" into fields of a series. */
const withRoles = (pieces, now) => pieces.map(piece => {
  if (!piece.role) return piece
  const day = piece.at || piece.part ? null : dayOf(piece, now, (_, needsTime) => !needsTime)
  return day ? { [piece.role]: day } : { doubtful: true }
})

/** {title, due_at?, recurrence?} as /v1 takes them, with spans: [{start, end}, …] of the words that make the schedule.
 * unclear: the text seems to name a schedule, but not all of it is understood. */
export function understand(typed, now = new Date()) {
  const quoted = typed.match(QUOTED)?.[0] === typed.trim() && typed.trim().slice(1, -1).trim()
  if (quoted) return { title: quoted }
  const text = simplified(typed), all = piecesOf(text, now), pieces = all.filter((one, i) => counts(one, i, all, text))
  const isWord = one => /^(?:mon|sun|sat|wed)$/i.test(text.slice(one.start, one.end)) // "mon père"
  const title = without(typed, pieces, "\0").replace(/\(\0[\0\s,]*\)|[\s,]*\0+(?:\.$)?/g, "").replace(/\s+/g, " ").replace(/^[\s,;:–-]+|[\s,;:–-]+$/g, "")
  if (pieces.length === 0 || !title) return { title: typed.trim(), unclear: pieces.length === 0 && REPEATS.test(text) && /\d/.test(text) } // "tomorrow" alone is a title
  const found = merged(withRoles(pieces, now))
  const isHabit = found && pieces.some(one => one.isHabit) && !has(found, ["every", "day", "monthday", "week"])
  const whole = found && !isHabit && !isPartial(found, without(text, pieces, "§"), all.filter(one => !pieces.includes(one) && !isWord(one))) && schedule(found, title, now)
  if (!whole) return { title: typed.trim(), unclear: true }
  return { title, due_at: whole.timed ? whole.first.toISOString() : isoDay(whole.first), ...(whole.rule && { recurrence: whole.rule }),
    spans: pieces.map(({ start, end }) => ({ start, end })) }
}

/** The body for POST /reminders. */
export function reminderFrom(text) {
  const { title, due_at, recurrence } = understand(text)
  return { title, ...(due_at && { due_at, time_zone: zone }), ...(recurrence && { recurrence }) }
}
