/* The messages of one channel, as they change. */
import { useEffect, useMemo, useRef, useState } from "../preact.js"
import { backOff, call, isTransient, reached, user } from "../net/api.js"
import { findCopy, saveCopy } from "../offline/copies.js"
import { listen } from "../net/live.js"
import { onSent } from "../offline/outbox.js"
import { useWaiting } from "./sending.js"

const PAGE = 100, RETRY_MS = 1000
const COPIED = 30, COPY_MS = 2000 // the newest messages are kept for offline use
const sent = new Set() // nonces of messages that this page has shown while they waited

/** The same before and after the message is stored. Others choose their nonces themselves, so theirs do not count. */
export const keyOf = message => message.author_id === user.get()?.id && sent.has(message.nonce) ? message.nonce : message.id

/** Where the message with this id is, or would be, in a list that is sorted by id. */
export function placeOf(list, id) {
  let from = 0, to = list.length
  while (from < to) {
    const middle = (from + to) >> 1
    if (list[middle].id < id) from = middle + 1
    else to = middle
  }
  return from
}

/** Puts messages into such a list. One that is there already gives way. */
function merge(list, messages) {
  const merged = list.slice()
  for (const message of messages) {
    const at = placeOf(merged, message.id)
    merged.splice(at, merged[at]?.id === message.id ? 1 : 0, message)
  }
  return merged
}

const withMessages = (now, messages) => ({ ...now, known: merge(now.known ?? [], messages) })

/** Of the part of the channel that is not loaded. */
const isBeyond = ({ known, older, newer }, { id }) => older && id < known[0]?.id || newer && id > known.at(-1)?.id

/** With a message as an event has it. A change of the part that is not loaded is left to that part's page. */
const withChange = (now, { message, isGone }) => isGone ? { ...now, known: now.known.filter(({ id }) => id !== message.id) }
  : isBeyond(now, message) ? now : withMessages(now, [message])

/** Without the messages before the one id and behind the other. They can be loaded again. */
function within(now, first, last) {
  const from = Math.max(0, now.known.findIndex(({ id }) => id === first)), to = now.known.findIndex(({ id }) => id === last) + 1 || now.known.length
  return { ...now, known: now.known.slice(from, to), ...(from > 0 && { older: "&before=" + first }), ...(to < now.known.length && { newer: "&after=" + last }) }
}

/** With the response to a message of the outbox, unless an event has brought that or a later version. */
function withSent(now, message) {
  const old = now.known?.[placeOf(now.known, message.id)], isKnown = old?.id === message.id && (old.edited_at ?? "") >= (message.edited_at ?? "")
  return !now.known || isKnown || message.deleted || isBeyond(now, message) ? now : withMessages(now, [message])
}

/** Keeps a copy of the channel's end, and shows it while the channel cannot be loaded. */
function useCopy(channel, { known, newer, isCopy, problem }, setState) {
  const name = "messages/" + channel, isReached = reached.use(), unsaved = useRef(), account = user.get().id
  const save = () => {
    if (unsaved.current && account === user.get()?.id) saveCopy(name, unsaved.current.slice(-COPIED))
    unsaved.current = null
  }
  useEffect(() => {
    if (!isReached && !known) findCopy(name).then(copy => copy && setState(now => now.known ? now : { ...now, known: copy, isCopy: true }))
  }, [isReached])
  useEffect(() => {
    if (problem) return saveCopy(name, null)
    if (!known || newer || isCopy) return
    if (!unsaved.current) setTimeout(save, COPY_MS)
    unsaved.current = known
  }, [known, problem])
  useEffect(() => save, [])
}

const goOn = cursor => cursor ? "&cursor=" + encodeURIComponent(cursor) : null

/** around: a message to begin at, again with each `visit`; without it, one begins at the first unread message, or else with the newest.
 * {known: oldest first, at, visit: the `around` and the `visit` that this list belongs to, start: the unread message that it begins at, firstUnread: when the channel was opened,
 * isCopy: it is not from the server, waiting: messages in the outbox, older, newer: load more, or null,
 * newest: goes on at the end, keep(first, last): forgets what is beyond these ids, put, drop, problem}. */
export function useMessages(channel, around, visit) {
  // older, newer: how to ask for the next page on that side. stream: {position}, from where on the changes are heard.
  // Each list that is loaded has a stream of its own, also at the same position: an event may have overtaken the list.
  const [state, setState] = useState({ known: null }), turn = useRef(0), isOpening = useRef(true)
  // By id, for each page that is on its way: the changes that have come meanwhile. The page may be older than they are.
  const overtaking = useRef(new Set()).current, latest = useRef()
  latest.current = state
  const path = `/channels/${channel}/messages?limit=${PAGE}`

  const put = message => setState(now => withMessages(now, [message]))
  const drop = id => setState(now => ({ ...now, known: now.known.filter(message => message.id !== id) }))
  const keep = (first, last) => setState(now => within(now, first, last))

  /** The state with the page around a message, or the newest one. */
  const fetchPage = async around => {
    const { items, next_cursor, position } = await call("GET", path + (around ? "&around=" + around : ""))
    const known = [...items].reverse(), newer = around ? "&after=" + (known.at(-1)?.id ?? around) : null
    return { known, older: goOn(next_cursor), newer, stream: { position } }
  }
  /** The part that is loaded, as it is now. The view stays where it is. */
  const fetchAgain = async ({ known, at, start, visit }) => {
    let page = await fetchPage(known[0].id)
    while (page.newer && page.known.at(-1)?.id < known.at(-1).id) {
      const { items, next_cursor } = await call("GET", path + page.newer)
      page = { ...withMessages(page, items), newer: goOn(next_cursor) }
    }
    return { ...page, at, start, visit }
  }
  const open = async around => {
    if (around || !isOpening.current) return { ...await fetchPage(around), at: around, visit }
    const read = call("GET", `/channels/${channel}/read?first_unread=true`).catch(() => ({})) // then it opens at the end
    const [last, { first_unread: start }] = await Promise.all([fetchPage(), read])
    const page = start && last.older && start < last.known[0]?.id ? await fetchPage(start) : last
    return isOpening.current && start ? { ...page, start, firstUnread: start } : last
  }
  const load = async (read = open) => {
    for (const mine = ++turn.current; mine === turn.current;) {
      try {
        const next = await read()
        if (mine !== turn.current) return
        isOpening.current = false
        return setState(({ firstUnread }) => ({ firstUnread, ...next }))
      } catch (problem) {
        if (!isTransient(problem)) return mine === turn.current && setState(now => ({ ...now, problem }))
        await backOff(problem, RETRY_MS)
      }
    }
  }
  const newest = () => {
    isOpening.current = false
    if (state.newer) load()
  }
  useEffect(() => {
    load(() => open(around))
    return () => { turn.current++ }
  }, [channel, around, around && visit])
  useEffect(() => onSent((entry, message) => entry.lane === channel && setState(now => withSent(now, message))), [channel])
  useCopy(channel, state, setState)
  useEffect(() => state.stream && listen(`events?channels=${channel}.${state.stream.position}`, (event, message) => {
    const now = latest.current
    if (event === "stream.gap") return load(now.newer && now.known.length > 0 ? () => fetchAgain(now) : open)
    if (!event.startsWith("message.") || message.channel !== channel) return
    const change = { message, isGone: event === "message.deleted" }
    overtaking.forEach(changes => changes.set(message.id, change))
    setState(now => withChange(now, change))
  }), [channel, state.stream])

  /** A page is taken only if the list still ends where it did; else there would be a hole. */
  const more = side => state[side] && (async () => {
    const changes = new Map()
    overtaking.add(changes)
    const { items, next_cursor } = await call("GET", path + state[side]).finally(() => overtaking.delete(changes))
    setState(now => now[side] !== state[side] || now.stream !== state.stream ? now
      : [...changes.values()].reduce(withChange, { ...withMessages(now, items), [side]: goOn(next_cursor) }))
  })

  const queued = useWaiting(channel), { known } = state
  const waiting = useMemo(() => { // an event may overtake the response
    queued.forEach(message => sent.add(message.nonce))
    return queued.filter(({ nonce }) => !known?.some(message => keyOf(message) === nonce))
  }, [queued, known])
  return { ...state, waiting, older: more("older"), newer: more("newer"), newest, keep, put, drop }
}
