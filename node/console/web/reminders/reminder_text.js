/* A reminder's text in the list: what a search finds in it, and the links in its note. */
import { html } from "../preact.js"
import { locale, say } from "../words.js"

const LINKS_MAX = 3
const URLS = /https?:\/\/(?:[^\s<>"()]|\([^\s<>"()]*\))+/g

const UNITS = Object.entries({ week: 604800000, day: 86400000, hour: 3600000, minute: 60000, second: 1000 })

export const about = ({ title }, text) => `${title.replace(/^(.{50}).{2,}/su, "$1…")} · ${text}`

/** "36 hours", but "15 hours 59 minutes". */
export function durationInWords(ms, language = locale) {
  const [unit, size] = UNITS.slice(0, 3).find(([, size]) => ms % size === 0) ??
    UNITS.slice(1).find(([, size]) => ms >= size) ?? UNITS.at(-1)
  const rest = size > 1000 ? ms % size : 0
  return ((ms - rest) / size).toLocaleString(language, { style: "unit", unit, unitDisplay: "long" }) +
    (rest ? " " + durationInWords(rest, language) : "")
}

export const alertInWords = ms => say("alertBefore", { time: durationInWords(ms) })

/** Of the same length, without case and accents. */
const folded = text =>
  text.replace(/[A-Z\u00c0-\u024f\u0370-\u052f\u1e00-\u1fff]/g, one => one.toLowerCase().normalize("NFD")[0])
const termsOf = query => [...folded(query).matchAll(/"([^"]+)"|(\S+)/g)].map(match => match[1] ?? match[2])

/** About what the server's `q` finds, for reminders that change while a search is shown. */
export const contains = (one, query) =>
  termsOf(query).every(term => folded(one.title + "\n" + one.content).includes(term))

export function marked(text, query) {
  const plain = folded(text), parts = []
  const found = termsOf(query).map(term => [plain.indexOf(term), term.length]).filter(([at]) => at >= 0)
  let end = 0
  for (const [at, length] of found.sort(([a], [b]) => a - b)) {
    if (at < end) continue
    parts.push(text.slice(end, at), html`<mark>${text.slice(at, at + length)}</mark>`)
    end = at + length
  }
  return [...parts, text.slice(end)]
}

function urlOf(text) {
  try {
    return [new URL(text.replace(/[.,;:!?']+$/, ""))]
  } catch {
    return []
  }
}

/** "Remind me of this" writes such a note. Any node of this host has the message. */
const isMessage = url =>
  url.hostname === location.hostname && url.pathname === "/" && /^#\/(?:talks|spaces|home)\//.test(url.hash)
const urlsIn = note => [...new Set(note.match(URLS))].slice(0, LINKS_MAX).flatMap(urlOf)

export const isOnlyMessageLink = note =>
  !/\s/.test(note) && urlsIn(note).some(url => url.href === note && isMessage(url))

export function Links({ note }) {
  const urls = urlsIn(note)
  return urls.length > 0 && html`<p class="links">${urls.map(url => isMessage(url)
    ? html`<a href=${url.hash}>${say("show")}</a>`
    : html`<a href=${url.href} title=${url.href} target="_blank"
      rel="noopener noreferrer nofollow">${url.host}</a>`)}</p>`
}
