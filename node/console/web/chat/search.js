/* Adds to the server's search what users type in other chats: -word, after:yesterday, and 10.0.0.5 as one term. */
import { call } from "../net/api.js"
import { isoDay, later, zone } from "../ui/dates.js"
import { wordsOf } from "./search_marks.js"
import { plain } from "./text.js"

const TERM = /(?:-|\w+:[@#]?)?["“”„«»][^"“”„«»]*["“”„«»]|\S+/g, DAY_FILTER = /^(after|before|on):(.+)/i
const DAYS = new Map([["today", 0], ["yesterday", -1], ["aujourd hui", 0], ["hier", -1]])
const PAGES_MAX = 20 // without a result; then the user must ask for more

function forServer(term) {
  const [, filter, day] = DAY_FILTER.exec(term) ?? [], days = filter && DAYS.get(wordsOf(day).trim())
  if (filter) return days === undefined ? term : `${filter}:${isoDay(later(new Date(), days))}`
  if (/^(?:from|in|has):|["“”„«»]/i.test(term)) return term
  // A phrase matches only whole words, so a term that may end in the start of a word is not quoted.
  return /\d\p{P}+\d|[\p{L}\d]\p{P}+(?:\d+|\p{L}{1,2})$/u.test(term) ? `"${term}"` : term
}

/** Returns {q: for the server, excluded: phrases, unknownDay: a filter that the server takes for words}. */
export function parseQuery(typed) {
  const terms = typed.match(TERM) ?? [], negated = terms.filter(term => /^-[\p{L}"“„«]/u.test(term))
  const excluded = negated.length < terms.length ? negated : [] // "-rf" alone is what the user looks for
  const wanted = terms.filter(term => !excluded.includes(term)).map(forServer)
  const isDay = text => /^\d{4}-\d\d-\d\d$/.test(text) && new Date(text).toJSON()?.startsWith(text)
  const unknownDay = wanted.find(term => DAY_FILTER.test(term) && !isDay(DAY_FILTER.exec(term)[2]))
  return { q: wanted.join(" "), excluded: excluded.map(wordsOf).filter(words => words.trim()), unknownDay }
}

/** Returns the next page that has messages. path: with a query string. typed: the query, if it is a search. */
export async function nextPage(path, typed, cursor, isWanted = () => true) {
  const { q, excluded } = parseQuery(typed ?? "")
  const isKept = message => !excluded.some(words => wordsOf(plain(message)).includes(words))
  for (let pages = 1; ; pages++) {
    const more = new URLSearchParams({ ...(q && { q, time_zone: zone }), ...(cursor && { cursor }) })
    const page = await call("GET", [path, String(more)].filter(Boolean).join("&")), items = page.items.filter(isKept)
    cursor = page.next_cursor
    if (items.length > 0 || !cursor || pages === PAGES_MAX || !isWanted()) return { items, cursor }
  }
}
