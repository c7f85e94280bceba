/* A list of any length in a box that scrolls. Only the rows near what can be seen are in the document; two empty rows stand for the others.
 * What the user reads stays where it is, whatever is loaded, grows or goes above it; at the end the list follows new rows. */
import { useLayoutEffect, useRef, useState } from "../preact.js"

const ROW_PX = 44        // of a row that nobody has seen yet, until others have been measured
const LEAST_PX = 24      // of the lowest rows
const STEP_ROWS = 8      // so many new ones are drawn at a time: few enough for one frame
const NEAR_PX = 80       // so close to the end counts as the end
const FIRST_PX = 120     // from the edge to the row that the list begins at
const DRIFT_PX = 3000    // so wrong may the empty row above be, before the box is scrolled instead

/** Three windows full of rows are drawn: one before what is seen, and one behind. */
const startOf = (middle, span, count) => Math.max(0, Math.min(middle - span, count - 3 * span))

const sizeOf = element => element.clientWidth + "x" + element.clientHeight

/** The heights of rows that were shown, and a guess for all others. */
function measures() {
  const known = new Map()
  let sum = 0
  const guess = () => known.size ? sum / known.size : ROW_PX
  return {
    set(key, height) {
      sum += height - (known.get(key) ?? 0)
      known.set(key, height)
    },
    /** Forgets the rows that have left the list, once they are many. */
    keep(keys) {
      if (known.size <= 2 * keys.length) return
      const kept = new Set(keys)
      for (const [key, height] of known) {
        if (kept.has(key)) continue
        known.delete(key)
        sum -= height
      }
    },
    /** Of the rows from one to before another. */
    between(keys, from, to) {
      const other = guess()
      let height = 0
      for (let i = from; i < to; i++) height += known.get(keys[i]) ?? other
      return height
    },
    /** The row that begins behind so many pixels, at most the last one. */
    at(keys, pixels) {
      const other = guess()
      let i = 0
      while (i < keys.length - 1 && (pixels -= known.get(keys[i]) ?? other) > 0) i++
      return i
    },
  }
}

/** keys: of all rows. first: the key of the row to begin at; without it, the list begins at its end. It begins anew with another `turn`.
 * isPartial: rows after the last one are yet to be loaded. The list does not follow those, except after toEnd().
 * Gives {box, from, to, atEnd, toEnd, passed(): how many rows are above what is seen}: show the rows from `from` to before `to` in a list with a first and a last row of their own, which
 * is the only child of the element with the ref `box`. */
export function useLongList(keys, first, turn, isPartial) {
  const box = useRef(), heights = useRef(null), [, draw] = useState(), [atEnd, setAtEnd] = useState(true), count = keys.length
  const place = useRef({ atEnd: true }) // {atEnd, index, key, top}: the first row that can be seen, and how far below the edge of the box it begins
  const begun = useRef(null), shown = useRef(), size = useRef(), wantsEnd = useRef(false)
  const knownTop = useRef() // of the box when `place` was last right
  heights.current ??= measures()

  /** The first row that can be seen; in an empty row, the one that would be there. */
  const look = () => {
    const { keys, from } = shown.current, list = box.current.firstElementChild, edge = box.current.getBoundingClientRect().top
    const rows = [...list.children].slice(1, -1), at = rows.findIndex(row => row.getBoundingClientRect().bottom > edge)
    const { scrollTop, clientHeight, scrollHeight } = box.current
    const isEnd = scrollHeight - scrollTop - clientHeight < NEAR_PX
    if (at >= 0 && rows[at].getBoundingClientRect().top < edge + clientHeight) {
      return { atEnd: isEnd, index: from + at, key: keys[from + at], top: rows[at].getBoundingClientRect().top - edge }
    }
    const index = heights.current.at(keys, scrollTop)
    return { atEnd: isEnd, index, key: keys[index], top: 0 }
  }

  // The browser reports a scroll only with the next frame. If rows are drawn before that, settle() must not undo it.
  const hasScrolled = shown.current?.keys.length > 0 && box.current && box.current.scrollTop !== knownTop.current
  if (hasScrolled && size.current === sizeOf(box.current)) place.current = look()
  if (count > 0 && begun.current !== String(turn)) {
    begun.current = String(turn)
    wantsEnd.current = false
    place.current = { atEnd: !first, key: first, top: FIRST_PX }
  }
  const gotPage = shown.current?.isPartial && keys.at(-1) !== shown.current.keys.at(-1)
  const leavesEnd = gotPage && place.current.atEnd && !wantsEnd.current && keys.includes(place.current.key)
  if (leavesEnd) place.current = { ...place.current, atEnd: false }

  const span = Math.ceil((box.current?.clientHeight ?? innerHeight) / LEAST_PX)
  const found = place.current.atEnd ? count : keys.indexOf(place.current.key)
  const middle = found < 0 ? Math.min(place.current.index ?? count, count) : found
  const from = startOf(middle, span, count), to = Math.min(count, from + 3 * span)
  shown.current = { keys, from, to, span, isPartial }

  const placeRows = () => {
    const { keys, from, to } = shown.current, { atEnd, key, top } = place.current, list = box.current?.firstElementChild
    if (!list || keys.length === 0 || list.children.length !== to - from + 2) return
    size.current = sizeOf(box.current)
    const above = list.firstElementChild, below = list.lastElementChild, rows = [...list.children].slice(1, -1)
    rows.forEach((row, i) => heights.current.set(keys[from + i], row.getBoundingClientRect().height))
    heights.current.keep(keys)
    below.style.height = heights.current.between(keys, to, keys.length) + "px"
    const wanted = heights.current.between(keys, 0, from), edge = box.current.getBoundingClientRect().top
    if (atEnd) {
      above.style.height = wanted + "px"
      box.current.scrollTop = box.current.scrollHeight
      return
    }
    const row = rows[keys.indexOf(key) - from]
    if (!row) return
    const moved = () => row.getBoundingClientRect().top - edge - top
    const height = above.getBoundingClientRect().height - moved()
    const fits = from === 0 ? Math.abs(height) < 1 : height >= 0 && Math.abs(height - wanted) < DRIFT_PX
    above.style.height = (fits ? height : wanted) + "px"
    if (!fits) box.current.scrollTop += moved()
  }
  /** Puts the rows where the user saw them last. */
  const settle = () => {
    placeRows()
    knownTop.current = box.current?.scrollTop
  }

  useLayoutEffect(settle)
  const isThere = count > 0
  const checkEnd = () => look().atEnd ? follow() : setAtEnd(false)
  useLayoutEffect(() => { if (isThere) checkEnd() }, [begun.current]) // a list may begin without scrolling
  useLayoutEffect(() => { if (leavesEnd) checkEnd() })
  useLayoutEffect(() => { // before the first frame, so that no scrolling is missed
    if (!isThere) return
    const scroll = () => {
      if (size.current !== sizeOf(box.current)) return settle() // the browser has scrolled because the window has another size
      place.current = look()
      knownTop.current = box.current.scrollTop
      const { from, span, keys } = shown.current, { index, atEnd } = place.current, last = keys.length - 3 * span
      const next = startOf(index, span, keys.length)
      setAtEnd(atEnd)
      wantsEnd.current &&= atEnd
      if (Math.abs(next - from) >= STEP_ROWS || (next !== from && (next === 0 || next === last))) draw({})
    }
    const sizes = new ResizeObserver(settle) // a picture has come, or the user writes more lines below
    sizes.observe(box.current)
    sizes.observe(box.current.firstElementChild)
    box.current.addEventListener("scroll", scroll, { passive: true })
    const own = box.current
    return () => {
      sizes.disconnect()
      own.removeEventListener("scroll", scroll)
    }
  }, [isThere])

  const follow = () => {
    place.current = { atEnd: true }
    knownTop.current = box.current?.scrollTop
    setAtEnd(true)
    draw({})
  }
  const toEnd = () => {
    wantsEnd.current = true
    follow()
  }
  return { box, from, to, atEnd: atEnd && place.current.atEnd, toEnd, passed: () => place.current.index ?? 0 }
}
