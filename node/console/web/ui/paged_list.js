/* Lists that the server returns page by page, and of whose changes no event may tell.
 * A view that reads one page once hides the rest, and goes stale. So a list offers its next page, and reads all the
 * pages that it shows again: periodically while it is visible, and when the user returns to the window. */
import { html, useEffect, useMemo, useRef, useState } from "../preact.js"
import { call } from "../net/api.js"
import { complain } from "./parts.js"
import { say } from "../words.js"

const REFRESH_MS = 15000, EMPTY_PAGES_MAX = 20

export const readPage = (path, cursor) =>
  call("GET", cursor ? `${path}${path.includes("?") ? "&" : "?"}cursor=${encodeURIComponent(cursor)}` : path)

/** The first `count` pages as one. A filter can leave a page empty, which then does not count. */
export async function readPages(path, count, read = readPage) {
  let all = await read(path), empty = Number(all?.items?.length === 0)
  for (let n = 1; all?.next_cursor && n < count + Math.min(empty, EMPTY_PAGES_MAX * count); n++) {
    const { items, next_cursor } = await read(path, all.next_cursor)
    all = { ...all, items: [...all.items, ...items], next_cursor }
    if (items.length === 0) empty++
  }
  return all
}

/** Calls refresh() while the component is visible, one call at a time. */
export function useRefresh(refresh) {
  const latest = useRef()
  latest.current = refresh
  useEffect(() => {
    let running = null
    const run = () => {
      if (!document.hidden) running ??= Promise.allSettled([latest.current()]).then(() => { running = null })
    }
    const timer = setInterval(run, REFRESH_MS)
    addEventListener("focus", run)
    return () => {
      clearInterval(timer)
      removeEventListener("focus", run)
    }
  }, [])
}

/** As useLoaded(): [{items, next_cursor}, problem, again, more]. `more` is the button for the next page, if any.
 * read(path, cursor) replaces the request. Without `polls`, only again() refreshes it. */
export function useList(path, { read, polls = true } = {}) {
  const [state, setState] = useState({}), turns = useRef({ requested: 0, shown: 0 }).current
  const wanted = useMemo(() => ({ pages: 1 }), [path])
  const load = async () => {
    const turn = ++turns.requested
    const next = await readPages(path, wanted.pages, read).then(page => ({ page }), problem => ({ problem }))
    if (turn < turns.shown) return
    turns.shown = turn
    // An outage leaves the list as it is. So does an equal response, because drawing it would reset its forms.
    setState(now => now.path === path && now.page &&
      (next.problem?.retryable || JSON.stringify(now.page) === JSON.stringify(next.page)) ? now : { ...next, path })
    return next.problem
  }
  const again = async change => {
    if (typeof change !== "function") return void await load()
    setState(now => now.page ? { ...now, page: { ...now.page, items: change(now.page.items) } } : now)
    if (turns.shown === turns.requested) return
    turns.shown = turns.requested + 1 // the response under way may be older than this change
    load()
  }
  const extend = () => {
    wanted.pages++
    load().then(problem => problem && complain(problem))
  }
  useEffect(() => { load() }, [path])
  useRefresh(() => polls && load())
  return [state.page, state.problem, again, moreButton(state.page, extend)]
}

export const moreButton = (page, extend) => page?.next_cursor &&
  html`<button type="button" class="second next-page" onClick=${extend}>${say("showMore")}</button>`
