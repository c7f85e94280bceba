/* Time zones that users name behind a time, as in "2pm ET". IST is missing because it has three meanings. */

/* [abbreviations, names, IANA name]. "EST" in July means the time in New York, so summer and winter are alike. */
const ZONES = [
  ["E[SD]?T", "eastern", "America/New_York"],
  ["C[SD]?T", "central", "America/Chicago"],
  ["M[SD]?T", "mountain", "America/Denver"],
  ["P[SD]?T", "pacific", "America/Los_Angeles"],
  ["UTC|GMT", "zulu", "UTC"],
  ["BST", "uk|london", "Europe/London"],
  ["CES?T", "paris|berlin", "Europe/Paris"],
  ["JST", "tokyo", "Asia/Tokyo"],
]
const spellings = ZONES.map(([short, name]) => `${short}|(?:${name}) time|heure de (?:${name})`)
export const ZONE = `(?:${spellings.join("|")}|eastern|pacific)`

/** The IANA name. "et" and "est" are French words, so they count in capitals only. */
export const zoneOf = words =>
  /^es?t$/.test(words)
    ? undefined
    : ZONES.find(([short, name]) => new RegExp(`\\b(?:${short}|${name})\\b`, "i").test(words))?.[2]

/** A local Date that shows what a clock in that zone shows at this moment. */
export const clockIn = (timeZone, moment) => new Date(moment.toLocaleString("sv", { timeZone }).replace(" ", "T"))

const DAY_MS = 86400000, formats = new Map()

/** A wall time is what a clock shows, as milliseconds of UTC. Unlike a local Date, it has no gap in spring. */
export function wallTimeIn(timeZone, ms) {
  if (!formats.has(timeZone)) {
    formats.set(timeZone, new Intl.DateTimeFormat("sv", { timeZone, dateStyle: "short", timeStyle: "medium" }))
  }
  return Date.parse(formats.get(timeZone).format(ms).replace(" ", "T") + "Z")
}

/** The inverse. As in RFC 5545, a time that a clock change skips or repeats has the offset from before the change. */
export function instantIn(timeZone, wall) {
  const [before, after] = [wall - DAY_MS, wall + DAY_MS].map(near => wall - (wallTimeIn(timeZone, near) - near))
  return [before, after].find(ms => wallTimeIn(timeZone, ms) === wall) ?? before
}

/** The moment at which a clock in that zone shows what this local Date shows. */
export const momentIn = (timeZone, clock) => isNaN(clock) ? clock
  : new Date(instantIn(timeZone, clock - clock.getMilliseconds() - clock.getTimezoneOffset() * 60000))

/** The IANA name in a file's name for a zone, as in "/mozilla.org/20070129_1/Europe/Paris", or undefined. */
export function ianaZone(name) {
  const parts = name.trim().split("/")
  for (const timeZone of [3, 2, 1].map(count => parts.slice(-count).join("/")).filter(one => /^[a-z]/i.test(one))) {
    try {
      wallTimeIn(timeZone, 0)
      const known = formats.get(timeZone).resolvedOptions().timeZone
      // Browsers also take ambiguous abbreviations: BST is Bangladesh.
      if (/^(?!UTC|GMT|[CEW]ET)[a-z]{3}$/i.test(timeZone)) return undefined
      return timeZone.includes("/") && known.toLowerCase() !== timeZone.toLowerCase() ? timeZone : known
    } catch {
      continue
    }
  }
}
