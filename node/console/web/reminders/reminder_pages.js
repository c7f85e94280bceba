/* Follows the reminders of several queries ("sources"), such as "scope=mine" and "list=ID".
 * Pages and changes arrive in any order. So each is numbered, a page when it is requested, and the highest number
 * decides about a reminder. An offline copy is older than everything. */
import { call, reached } from "../net/api.js"
import { lastChange } from "./lists.js"
import { contains } from "./reminder_text.js"

const RELOAD_MS = 50, CHANGES_MAX = 1000

const isOlder = (a, b) => a.updated_at < b.updated_at || (a.fired_at ?? "") < (b.fired_at ?? "")

function readPage(source, { completed, words }, cursor) {
  const read = sort => call("GET", `/reminders?limit=100&${source}&completed=${completed}${sort}` +
    (words ? "&q=" + encodeURIComponent(words) : "") + (cursor ? "&cursor=" + encodeURIComponent(cursor) : ""))
  if (!completed || words) return read("&sort=due")
  // Earlier releases lack this order.
  return read("&sort=completed").catch(problem => problem.status ? read("") : Promise.reject(problem))
}

/** filter: {completed, words?}. It calls changed() whenever get() has something new, and failed(problem). */
export function followReminders(filter, changed = () => {}, failed = () => {}) {
  const pages = new Map(), changes = new Map()
  let sources = [], clock = 0, timer = 0, merged = null
  const show = () => {
    merged = null
    changed()
  }
  const get = () => merged ??= new Map([...pages.values(), ...changes.values()]
    .sort((a, b) => a.at - b.at).flatMap(({ items }) => items.map(one => [one.id, one])))
  const load = async (source, before) => {
    const requested = ++clock
    const page = await readPage(source, filter, before?.next_cursor)
      .catch(problem => problem.status === 404 ? { items: [] } : void (sources.includes(source) && failed(problem)))
    const at = before?.at ?? (reached.get() ? requested : 0)
    if (!page || !sources.includes(source) || pages.get(source)?.at > at) return
    pages.set(source, { ...page, at, items: [...before?.items ?? [], ...page.items] })
    const oldest = Math.min(...sources.map(one => pages.get(one)?.at ?? 0))
    for (const [id, change] of changes) if (change.at < oldest) changes.delete(id)
    show()
  }
  const stop = lastChange.hear(() => {
    const { id, reminder, mayBeOld } = lastChange.get(), known = get().get(id)
    if (!id || changes.size > CHANGES_MAX) {
      clearTimeout(timer) // both streams may report a gap
      timer = setTimeout(() => sources.forEach(source => load(source)), RELOAD_MS)
    }
    if (!id || mayBeOld && known && isOlder(reminder, known)) return
    const isFound = reminder && (contains(reminder, filter.words ?? "") || known?.title === reminder.title)
    changes.set(id, { at: ++clock, items: [isFound ? reminder : { id, isGone: true }] })
    show()
  })
  const stopRetrying = reached.hear(() => reached.get() && sources.forEach(one => pages.has(one) || load(one)))
  return {
    /** By id. It includes some that have since been completed or reopened, and some with `isGone`. */
    get,
    hasLoaded: source => pages.has(source),
    /** A function that loads the next pages of these sources, or false if there are none.
     * isBeyond(last reminder) may say that a source has no more of interest. */
    nextOf(some, isBeyond) {
      const cut = some.filter(source => pages.get(source)?.next_cursor &&
        !(isBeyond && pages.get(source).items.slice(-1).some(isBeyond)))
      return cut.length > 0 && (() => cut.forEach(source => load(source, pages.get(source))))
    },
    setSources(next) {
      const before = sources
      sources = [...new Set(next)]
      before.forEach(source => sources.includes(source) || pages.delete(source))
      sources.forEach(source => before.includes(source) || load(source))
      show()
    },
    stop() {
      sources = []
      stop()
      stopRetrying()
    },
  }
}
