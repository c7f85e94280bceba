/* What the operators' views are made of: numbers in words, and what is asked for again and again. */
import { html, useEffect, useMemo, useRef, useState } from "../preact.js"
import { Waiting } from "../ui/parts.js"
import { moreButton, readPages, useList } from "../ui/paged_list.js"
import { explain, locale, say } from "../words.js"

export const pathOf = (topic, group) =>
  `/topics/${encodeURIComponent(topic)}` + (group ? `/groups/${encodeURIComponent(group)}` : "")

/** What a path gives, asked for again while somebody looks: [content, problem, again, the button for a further page]. */
export function useFresh(path, everyMs, get = readPages) {
  const [state, setState] = useState({}), asking = useRef(null), wanted = useMemo(() => ({ pages: 1 }), [path])
  const again = async () => {
    asking.current = path
    const next = await get(path, wanted.pages).then(content => ({ content, problem: undefined }), problem => ({ problem }))
    if (asking.current !== path) return // somebody looks at something else now
    asking.current = null
    setState(now => ({ ...now.path === path && now, path, ...next })) // what was there stays while nobody answers
  }
  useEffect(() => {
    again()
    const timer = setInterval(() => document.hidden || asking.current || again(), everyMs)
    return () => {
      clearInterval(timer)
      asking.current = null
    }
  }, [path])
  const extend = () => {
    wanted.pages++
    again()
  }
  return state.path === path ? [state.content, state.problem, again, moreButton(state.content, extend)] : [undefined, undefined, again]
}

/** A list, page by page: {items, change(items => items), footer}. The footer waits, says what failed, or offers more. */
export function usePages(path) {
  const [page, problem, change, more] = useList(path + "?limit=100")
  const footer = problem ? html`<p class="error" role="alert">${explain(problem)}</p>` : !page ? html`<${Waiting} />` : more
  return { items: page?.items, footer, change }
}

const number = new Intl.NumberFormat(locale, { maximumFractionDigits: 0 }), small = new Intl.NumberFormat(locale, { maximumSignificantDigits: 2 })
/** 12,345 · 9.6 · 0.31 */
export const count = value => (value < 10 ? small : number).format(value)

const units = steps => steps.map(([unit, size]) => [size, new Intl.NumberFormat(locale, { style: "unit", unit, unitDisplay: unit === "byte" ? "long" : "short", maximumSignificantDigits: size >= 60000 ? 2 : 3 })])
const inUnits = units => value => {
  const [size, format] = units.findLast(([size]) => value >= size) ?? units[0]
  return format.format(value / size)
}
const TIMES = [["millisecond", 1], ["second", 1000], ["minute", 60000], ["hour", 3600000], ["day", 86400000]]
/** "12 min", of milliseconds. */
export const span = inUnits(units(TIMES))
/** "105 min": a setting is not rounded. */
export function exactSpan(ms) {
  const [unit, size] = TIMES.findLast(([, size]) => ms % size === 0)
  return (ms / size).toLocaleString(locale, { style: "unit", unit, unitDisplay: "short" })
}
/** "1.5 GB" */
export const bytes = inUnits(units([["byte", 1], ["kilobyte", 1e3], ["megabyte", 1e6], ["gigabyte", 1e9], ["terabyte", 1e12]]))

/** A node's address, or else the end of its id: an id begins with its time of creation, which nodes may share. */
export const nameOf = node => node.address || "…" + node.id.slice(-8)

/** The cluster's nodes by address, so that 9 comes before 10. A single node may have no address for peers, and is
 * then called by this page's. */
export const nodesOf = ({ nodes }) => nodes.length === 1 ? [{ ...nodes[0], address: nodes[0].address || location.host }]
  : [...nodes].sort((a, b) => nameOf(a).localeCompare(nameOf(b), "en", { numeric: true }))

/** Stands above what useFresh() could not renew. */
export const Outdated = ({ problem }) =>
  problem && html`<div class="caution" role="status">${say("outdatedPage")} ${explain(problem)}</div>`

/** Nodes are told apart by a colour of their own, everywhere. */
export const Dot = ({ n }) => html`<i class=${"dot line-" + n % 6} aria-hidden="true"></i>`

/** heads: a text for each column; with a class: [text, class]; null: what is below says enough. */
export const Table = ({ label, heads, look = "", children }) => html`<div class=${"table " + look} role="region" aria-label=${label} tabindex="0"><table>
  <thead><tr>${heads.map(head => head === null ? html`<td></td>` : html`<th scope="col" class=${head[1]}>${head[0]}</th>`)}</tr></thead>
  <tbody>${children}</tbody></table></div>`

export const Figure = ({ name, children }) => html`<div><dt>${name}</dt><dd>${children}</dd></div>`
