/* Copies of the user's lists, which are shown while no node responds. */
import { backOff, call, offline, reached, user } from "../net/api.js"
import { listen, refresh } from "../net/live.js"
import { table } from "./local.js"
import { onSent } from "./outbox.js"

const SAVED = /^\/(direct\?|unread\?|spaces(\?|\/[\w-]{36}(\/channels)?$)|lists\?)/
const SAVED_REMINDERS = /^\/reminders\?limit=\d+&(scope=(mine|assigned)|list=)/
const COPIES_MAX = 300, COUNT_EVERY = 20, PROBE_MS = 1000, RENEW_MS = 3000
const copies = table("copies")
const reminderLists = new Set() // the paths of those that this page has loaded
let saved = 0, isStale = false

export const findCopy = name => copies.get(name).catch(() => null)

/** content: null forgets it. */
export function saveCopy(name, content) {
  if (saved++ % COUNT_EVERY === 0) copies.count().then(count => count > COPIES_MAX && copies.clear()).catch(() => {})
  copies.put(name, content).catch(() => {})
}

const listIn = path => /&list=([\w-]+)/.exec(path)?.[1]

/** Drops the copies of all lists of reminders but these. */
export function keepListCopies(ids) {
  const isLost = path => listIn(path) && !ids.includes(listIn(path))
  reminderLists.forEach(path => isLost(path) && reminderLists.delete(path))
  copies.names().then(names => copies.remove(names.filter(isLost))).catch(() => {})
}

/** Makes the views load again as soon as a node responds. */
async function refreshLater() {
  if (isStale) return
  isStale = true
  while (user.get() && !reached.get()) await call("GET", "/users/me").catch(problem => backOff(problem, PROBE_MS))
  isStale = false
  refresh()
}

const readOrRecall = (path, reading) => new Promise((done, failed) => {
  const account = user.get()?.id
  let isSettled = false
  if (path.startsWith("/reminders")) reminderLists.add(path)
  const fallBack = async () => {
    const copy = !reached.get() && await findCopy(path)
    if (!copy || isSettled) return
    done(copy)
    refreshLater()
  }
  const stop = reached.hear(fallBack), settle = content => {
    isSettled = true
    stop()
    if (content !== undefined && account === user.get()?.id) saveCopy(path, content)
  }
  fallBack()
  reading.then(content => settle(content), problem => settle(problem.status === 404 ? null : undefined))
  reading.then(done, failed)
})

/** Events change the reminders in their view, but not in the copies. So these are loaded again a little later, until
 * the function that it returns is called. */
export function renewCopies() {
  const stale = new Set() // ids of lists, and undefined for the scopes
  let timer = null
  const renew = () => {
    timer = null
    if (reached.get()) reminderLists.forEach(path => stale.has(listIn(path)) && call("GET", path).catch(() => {}))
    stale.clear()
  }
  const changed = (name, data) => {
    if (!/^(reminder|list)/.test(name)) return
    stale.add(undefined).add(data?.list)
    timer ??= setTimeout(renew, RENEW_MS)
  }
  const stops = [listen("events", changed), listen("reminders/new", changed), onSent(entry => changed(entry.kind)),
    () => clearTimeout(timer)]
  return () => stops.forEach(stop => stop())
}

offline.read = (path, reading) =>
  (SAVED.test(path) || SAVED_REMINDERS.test(path)) && !/&(q|cursor)=/.test(path) ? readOrRecall(path, reading) : reading
