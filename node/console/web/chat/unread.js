/* How much the user has not read yet, of all conversations and communities. account_events.js keeps it current. */
import { html } from "../preact.js"
import { call, user } from "../net/api.js"
import { unnotify } from "../notifications/ring.js"
import { store } from "../ui/store.js"
import { say } from "../words.js"

/** By channel: {channel, space?, unread, mentions}. */
export const unread = store(new Map())
/** The conversations, by their last message: [{id, members, last_message?}]. */
export const talks = store(null)
/** The user's communities, each with its `channels`. null: not loaded yet. */
export const communities = store(null)
/** How many requests wait, by the place that shows them (requests.js). */
export const requests = store({})

/** The last [event, data] of the channels that the user follows, for views that show messages outside them. */
export const channelEvent = store(null)

const MARK_MS = 3000 // between two marks of what is read
const RETRY_MS = 5000
let mark = null, resting = 0 // {channel, message, sent}: read, and not yet stored
let reading = null // the channel whose end the user is looking at

/** The items of all pages of a list. */
export async function allOf(path, cursor) {
  const { items, next_cursor } = await call("GET", path + (cursor ? "&cursor=" + encodeURIComponent(cursor) : ""))
  return next_cursor ? [...items, ...await allOf(path, next_cursor)] : items
}

/** Makes a function that runs work() soon, but never twice at once. Its promise ends with a run that began after the call.
 * A run that fails for a passing reason is repeated. */
export function coalesced(work) {
  let last = Promise.resolve(), next = null
  const run = () => next ??= last = last.then(() => {
    next = null
    return user.get() && work()
  }).catch(problem => {
    if (problem.retryable) setTimeout(run, RETRY_MS)
    else if (!problem.status) console.error(problem)
  })
  return run
}

/** That of unread_counter.js, while a user is signed in. */
export const counter = store(null)
const recount = channel => counter.get()?.recount(channel)
/** Such a channel shows no count, although the cluster may still have one. */
export const isBeingRead = channel => channel === reading || channel === mark?.channel

/** Forgets the user who has signed out. */
export function reset() {
  mark = reading = null
  unread.set(new Map())
  talks.set(null)
  counter.set(null)
}

/** {unread, mentions} of those channels that pass the test. */
export const sumOf = (counts, test = () => true) => [...counts.values()].filter(test)
  .reduce((sum, one) => ({ unread: sum.unread + Math.max(one.unread, one.mentions), mentions: sum.mentions + one.mentions }), { unread: 0, mentions: 0 })

export const countInWords = ({ unread, mentions }) => (mentions > 0 ? "@" : "") + (unread > 99 ? "99+" : unread)

/** How many requests wait at the places that begin so. */
export const requestsAt = (counts, start) =>
  Object.entries(counts).reduce((sum, [place, count]) => start !== undefined && place.startsWith(start) ? sum + count : sum, 0)

/** The badge of the channels that pass the test `of`, and of the requests at a `place`. */
export function Count({ of = () => false, place }) {
  const sum = sumOf(unread.use(), of), asked = requestsAt(requests.use(), place), all = sum.unread + asked
  const label = [sum.unread && say("unread", { n: sum.unread }), sum.mentions && say("mentionCount", { n: sum.mentions }),
    asked && say("requestCount", { n: asked })].filter(Boolean).join(", ")
  return all > 0 && html`<b class=${sum.mentions ? "count named" : "count"} role="img" aria-label=${label}>${countInWords({ ...sum, unread: all })}</b>`
}

/** Says whether the user is looking at the end of this channel. */
export function setReading(channel, reads) {
  if (reads) reading = channel
  if (reads || reading !== channel) return
  reading = null
  storeMark()
  recount(channel) // a message may have come that the page has not shown
}

/** Each mark is a write to the disks of the cluster. So the first is stored at once, and of those that follow it closely only the last. */
export function markRead(channel, message) {
  const left = new Map(unread.get())
  if (left.delete(channel)) unread.set(left)
  unnotify(channel)
  if (mark && mark.channel !== channel) storeMark()
  mark = { channel, message }
  if (!resting) storeMark()
}

/** Stores the mark that waits, if one does. */
function storeMark() {
  const own = mark
  clearTimeout(resting)
  resting = 0
  if (!own || own.sent) return
  resting = setTimeout(storeMark, MARK_MS)
  own.sent = call("PUT", `/channels/${own.channel}/read`, { message: own.message }).catch(() => {}) // the next one marks it, too
    .then(() => {
      if (mark === own) mark = null
      recount(own.channel)
    })
}
document.addEventListener("visibilitychange", () => document.hidden && storeMark())

/** This message and all later ones are unread again. */
export async function markUnread({ channel, id }) {
  setReading(channel, false)
  await mark?.sent
  await call("PUT", `/channels/${channel}/unread`, { message: id })
  await recount(channel)
}
