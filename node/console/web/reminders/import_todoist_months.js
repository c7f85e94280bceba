/* Days in languages that quick entry does not speak, such as "4 Mai 2047" or "20 de nov às 09:30".
 * The browser knows each language's months, and the words that it puts between the parts of a date. A text with any
 * other word may be a rule, as in "cada 4 de mayo", and is not read. */

const TIME = /(?<![\d:])\d\d?:\d\d(?::\d\d)?(?: ?[ap]m\b)?/
const PREFIX_MIN = 3, languages = new Map()

const folded = text => text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase()
const wordsOf = text => folded(text).match(/\p{L}+/gu) ?? []

/** {months: the names of each, joiners}, or null for a language that the browser lacks. */
function languageOf(code) {
  let tag
  try {
    [tag] = Intl.DateTimeFormat.supportedLocalesOf(code.replace("_", "-"))
  } catch {
    return null
  }
  if (!tag) return null
  const format = options => new Intl.DateTimeFormat(tag, { calendar: "gregory", numberingSystem: "latn", ...options })
  const dayIn = month => new Date(2000, month, 15, 15)
  // Beside a day, a month may have another case: maj, but 4 maja.
  const formats = ["long", "short"].flatMap(month => [format({ month }), format({ month, day: "numeric" })])
  const nameIn = parts => parts.some(one => one.type === "day") ? parts.find(one => one.type === "month").value
    : parts.map(one => one.value).join("")
  const months = Array.from({ length: 12 }, (_, month) => formats
    .map(one => folded(nameIn(one.formatToParts(dayIn(month)))).replace(/\.$/, "")).filter(name => /\p{L}/u.test(name)))
  const joiners = format({ dateStyle: "long", timeStyle: "short" }).formatToParts(dayIn(0))
    .flatMap(one => one.type === "literal" ? wordsOf(one.value) : [])
  return { months, joiners }
}

/** From 1 to 12, or 0. Programs abbreviate differently, so the start of a name counts if only one month has it. */
function monthOf(word, { months }) {
  const begun = months.filter(names => word.length >= PREFIX_MIN && names.some(name => name.startsWith(word)))
  return months.findIndex(names => names.includes(word)) + 1 || (begun.length === 1 ? months.indexOf(begun[0]) + 1 : 0)
}

/** {numeric: the text, if it names no month} or {day, month, year?}, each with `time`. null: it is not only a date. */
export function dateIn(code, text) {
  if (!languages.has(code)) languages.set(code, languageOf(code))
  const language = languages.get(code) ?? { months: [], joiners: [] }, months = []
  const [time = ""] = TIME.exec(folded(text)) ?? []
  const rest = folded(text).replace(TIME, " ").replace(/(\d*)(\p{L}+)/gu, (all, number, word) => {
    const counted = number && monthOf(Number(number) + word, language), month = counted || monthOf(word, language) // 5月
    if (month) months.push(month)
    return counted ? " " : month || language.joiners.includes(word) ? number + " " : all
  })
  if (/[^\d\s,./-]/.test(rest) || months.length > 1) return null
  if (months.length === 0) return /\d[./-]\d/.test(rest) ? { numeric: rest.replace(/,/g, " "), time } : null
  const [day, year, ...more] = (rest.match(/\d+/g) ?? []).sort((a, b) => a.length - b.length)
  const fits = day?.length <= 2 && (!year || year.length === 4) && more.length === 0
  return fits ? { day, month: months[0], year, time } : null
}
