/* Notices when a notification level ends, such as a mute for an hour. No event announces that, timers stand still while
 * the computer sleeps, and its clock may be ahead. So this watches the date, and then asks until the cluster agrees. */
import { call } from "../net/api.js"
import { coalesced } from "./unread.js"

const CHECK_MS = 5000

export function levelExpiry(onExpired) {
  const ends = new Map() // by community, channel or conversation
  const note = (id, { until }) => until ? ends.set(id, until) : ends.delete(id)
  const load = id => call("GET", `/channels/${id}/notifications`)
    .then(setting => note(id, setting), problem => problem.retryable || ends.delete(id))
  const check = coalesced(async () => {
    const due = [...ends].filter(([, until]) => Date.parse(until) <= Date.now())
    await Promise.all(due.map(([id]) => load(id)))
    if (due.some(([id, until]) => ends.get(id) !== until)) onExpired()
  })
  const timer = setInterval(check, CHECK_MS)
  return { note, load, stop: () => clearInterval(timer) }
}
