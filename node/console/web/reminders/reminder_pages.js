/* Follows the reminders of several queries ("sources"), such as "scope=mine" and "list=ID".
 * Pages and changes arrive in any order. So each is numbered, a page when it is requested, and the highest number
 * decides about a reminder. An offline copy is older than everything.
 * Views and counts filter these pages, so open reminders load on by themselves, up to OPEN_MAX of each source. A reload
 * replaces a source's pages only once it has caught up with them: no row vanishes meanwhile. */
import { call, reached } from "../net/api.js"
import { lastChange } from "./lists.js"
import { contains } from "./reminder_text.js"

const RELOAD_MS = 50, CHANGES_MAX = 1000, OPEN_MAX = 2500
const MANY = 50, REDRAW_MS = 250 // with so many reminders, a burst of changes is drawn in batches

/** Dates are no versions: after the clock was set back, a newer reminder looks older. */
const looksOlder = (a, b) => a.updated_at < b.updated_at || (a.fired_at ?? "") < (b.fired_at ?? "")

function readPage(source, { completed, words }, cursor) {
  const limit = cursor && !completed ? 200 : 100
  const sort = completed && !words ? "completed" : "due"
  return call("GET", `/reminders?limit=${limit}&${source}&completed=${completed}&sort=${sort}` +
    (words ? "&q=" + encodeURIComponent(words) : "") + (cursor ? "&cursor=" + encodeURIComponent(cursor) : ""))
}

/** filter: {completed, words?}. It calls changed() whenever get() has something new, and failed(problem). */
export function followReminders(filter, changed = () => {}, failed = () => {}) {
  const pages = new Map(), changes = new Map()
  const runs = new Map() // by source, while it reads further pages: {isStale: it must then begin again}
  const interrupted = new Set() // sources whose last request failed
  let sources = [], clock = 0, timer = 0, redraw = null, merged = null
  const show = () => {
    merged = null
    changed()
  }
  const get = () => merged ??= new Map([...pages.values(), ...changes.values()]
    .sort((a, b) => a.at - b.at).flatMap(({ items }) => items.map(one => [one.id, one])))
  const showSoon = () => {
    merged = null
    redraw ??= setTimeout(() => {
      redraw = null
      changed()
    }, REDRAW_MS)
  }
  const keep = (source, page) => {
    pages.set(source, page)
    const oldest = Math.min(...sources.map(one => pages.get(one)?.at ?? 0))
    for (const [id, change] of changes) if (change.at < oldest) changes.delete(id)
    show()
  }
  /** `before` with the next page, or null if that has failed or is no longer wanted. */
  const extend = async (source, before) => {
    const requested = ++clock
    const page = await readPage(source, filter, before?.next_cursor)
      .catch(problem => problem.status === 404 ? { items: [] } : void (sources.includes(source) && failed(problem)))
    const at = before?.at ?? (reached.get() ? requested : 0)
    if (!page) interrupted.add(source)
    if (!page || !sources.includes(source) || pages.get(source)?.at > at) return null
    return { ...page, at, items: [...before?.items ?? [], ...page.items] }
  }
  const load = async (source, before) => {
    if (runs.has(source)) return void (runs.get(source).isStale = true)
    interrupted.delete(source)
    let page = await extend(source, before)
    const run = {}, shown = pages.get(source)?.items.length ?? 0
    const wanted = Math.max(shown, filter.completed ? 1 : OPEN_MAX)
    while (page?.next_cursor && page.at > 0 && page.items.length < wanted) {
      if (run.isStale && page.items.length > shown) break
      runs.set(source, run)
      if (page.items.length >= (pages.get(source)?.items.length ?? 0)) keep(source, page)
      page = await extend(source, page)
    }
    if (runs.get(source) === run) runs.delete(source)
    if (!sources.includes(source)) return
    page ? keep(source, page) : show()
    if (run.isStale) load(source)
  }
  const record = (id, reminder, at) => {
    const isFound = reminder && (contains(reminder, filter.words ?? "") || get().get(id)?.title === reminder.title)
    changes.set(id, { at, items: [isFound ? reminder : { id, isGone: true }] })
    get().size > MANY ? showSoon() : show()
  }
  /** A read is at least as new as all that was known when it began. If it fails, an event or a reload follows. */
  const reread = async id => {
    const at = ++clock, reminder = await call("GET", "/reminders/" + id).catch(() => null)
    if (reminder && reached.get() && !(changes.get(id)?.at > at)) record(id, reminder, at)
  }
  const stop = lastChange.hear(() => {
    const { id, reminder, mayBeOld } = lastChange.get(), known = get().get(id)
    if (!id || changes.size > CHANGES_MAX) {
      clearTimeout(timer) // both streams may report a gap
      timer = setTimeout(() => sources.forEach(source => load(source)), RELOAD_MS)
    }
    if (id) mayBeOld && known && looksOlder(reminder, known) ? reread(id) : record(id, reminder, ++clock)
  })
  const stopRetrying = reached.hear(() => reached.get() &&
    sources.forEach(one => pages.has(one) && !interrupted.has(one) || load(one)))
  return {
    /** By id. It includes some that have since been completed or reopened, and some with `isGone`. */
    get,
    hasLoaded: source => pages.has(source),
    isLoading: source => runs.has(source),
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
      clearTimeout(redraw)
      stop()
      stopRetrying()
    },
  }
}
