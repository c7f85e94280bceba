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

const asUtc = date => date - date.getTimezoneOffset() * 60000

/** The moment at which a clock in that zone shows what this local Date shows. The second step is for a clock change. */
export function momentIn(timeZone, clock) {
  const closer = moment => new Date(moment - (asUtc(clockIn(timeZone, moment)) - asUtc(clock)))
  return closer(closer(clock))
}
