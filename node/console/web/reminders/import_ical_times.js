/* The dates and times of an iCalendar file, as wall times (quick_zones.js) with their zones. */
import ICAL from "../ical.js"
import { zone } from "../ui/dates.js"
import { DAY_MS } from "./import_alarms.js"
import { ianaZone, instantIn } from "./quick_zones.js"

const TIME = /^([1-9]\d{3})-?(\d\d)-?(\d\d)(?:T(\d\d):?(\d\d):?(\d\d)?(Z)?)?$/i

export const iso = (ms, isDay) => new Date(ms).toISOString().slice(0, isDay ? 10 : undefined)
export const icalTime = wall => ICAL.Time.fromDateTimeString(iso(wall).slice(0, 19))

/** The function from a wall time to its instant, or null if the VTIMEZONE is missing or unusable. */
function conversionBy(definition) {
  const wrap = ({ name, properties }, inner = []) =>
    [`BEGIN:${name}`, ...properties.map(one => one.line), ...inner, `END:${name}`].join("\n")
  const isYearly = part => part.all("rrule").every(one => /FREQ=YEARLY/.test(one.value)) // others may never end
  if (!definition?.children.length || !definition.children.every(isYearly)) return null
  try {
    const text = wrap(definition, definition.children.map(part => wrap(part)))
    const rules = new ICAL.Timezone(ICAL.Component.fromString(text))
    const offsetAt = wall => 1000 * rules.utcOffset(icalTime(wall))
    // A skipped time has the offset from before the gap (RFC 5545, 3.3.5), but ical.js gives it the later one.
    const instantOf = wall => wall - offsetAt(wall - Math.max(offsetAt(wall) - offsetAt(wall - DAY_MS), 0))
    instantOf(0)
    return instantOf
  } catch {
    return null
  }
}

/** {name: for `time_zone`, instantOf(wall), remark?}. ical.js knows only the zones that a file defines. */
function zoneOf(id, definitions) {
  const definition = definitions.find(one => one.value("tzid")?.replaceAll("\\", "") === id)
  const name = ianaZone(id) ?? ianaZone(definition?.value("x-lic-location") ?? "")
  const converted = !name && conversionBy(definition)
  return { id, name: name ?? zone, instantOf: converted || (wall => instantIn(name ?? zone, wall)),
    remark: !name && (converted ? "importConvertedZone" : "importUnknownZone") }
}

/** Returns timeOf(property, the TZID for a time without one): {wall, isDay, zone, at, line}, or null if invalid. */
export function timeReader(definitions) {
  const zones = new Map()
  return ({ value = "", parameters, line } = {}, floating = zone) => {
    const [, year, month, day, hour, minute = "00", second = "00", utc] = TIME.exec(value.trim()) ?? []
    const text = `${year}-${month}-${day}T${hour ?? "00"}:${minute}:${second}.000Z`, wall = Date.parse(text)
    if (!year || isNaN(wall) || iso(wall) !== text) return null
    const id = utc ? "UTC" : hour && parameters?.tzid || floating
    if (!zones.has(id)) zones.set(id, zoneOf(id, definitions))
    const at = zones.get(id).instantOf(wall)
    return isNaN(at) ? null : { wall, isDay: !hour, zone: zones.get(id), at, line }
  }
}
