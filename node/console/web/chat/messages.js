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

/** around: a message to begin at; without it, one begins at the first unread message, or else with the newest.
 * {known: oldest first, at: the `around` that this list belongs to, start: the unread message that it begins at, firstUnread: when the channel was opened,
 * isCopy: it is not from the server, waiting: messages in the outbox, older, newer: load more, or null,
 * newest: goes on at the end, keep(first, last): forgets what is beyond these ids, put, drop, problem}. */
export function useMessages(channel, around) {
  // older, newer: how to ask for the next page on that side. stream: {position}, from where on the changes are heard.
  // Each list that is loaded has a stream of its own, also at the same position: an event may have overtaken the list.
  const [state, setState] = useState({ known: null }), turn = useRef(0), isOpening = useRef(true)
  const path = `/channels/${channel}/messages?limit=${PAGE}`

  const put = message => setState(now => withMessages(now, [message]))
  const drop = id => setState(now => ({ ...now, known: now.known.filter(message => message.id !== id) }))
  const keep = (first, last) => setState(now => within(now, first, last))

  /** The state with the page around a message, or the newest one. */
  const fetchPage = async around => {
    const { items, next_cursor, position } = await call("GET", path + (around ? "&around=" + around : ""))
    const known = [...items].reverse(), end = around ? { newer: "&after=" + (known.at(-1)?.id ?? around) } : { stream: { position } }
    return { known, older: goOn(next_cursor), ...end }
  }
  const open = async around => {
    if (around || !isOpening.current) return { ...await fetchPage(around), at: around }
    const read = call("GET", `/channels/${channel}/read?first_unread=true`).catch(() => ({})) // then it opens at the end
    const [last, { first_unread: start }] = await Promise.all([fetchPage(), read])
    const page = start && last.older && start < last.known[0]?.id ? await fetchPage(start) : last
    return isOpening.current && start ? { ...page, start, firstUnread: start } : last
  }
  const load = async around => {
    for (const mine = ++turn.current; mine === turn.current;) {
      try {
        const next = await open(around)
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
    load(around)
    return () => { turn.current++ }
  }, [channel, around])
  useEffect(() => onSent((entry, message) => entry.lane === channel && setState(now => withSent(now, message))), [channel])
  useCopy(channel, state, setState)
  useEffect(() => state.stream && listen(`events?channels=${channel}.${state.stream.position}`, (event, message) => {
    if (event === "stream.gap") load()
    else if (message.channel !== channel) return
    else if (event === "message.deleted") drop(message.id)
    else if (event.startsWith("message.")) setState(now => isBeyond(now, message) ? now : withMessages(now, [message]))
  }), [channel, state.stream])

  /** A page is taken only if the list still ends where it did; else there would be a hole. */
  const more = side => state[side] && (async () => {
    const { items, next_cursor, position } = await call("GET", path + state[side])
    setState(now => now[side] !== state[side] ? now
      : { ...withMessages(now, items), [side]: goOn(next_cursor), ...(side === "newer" && !next_cursor && { stream: { position } }) })
  })

  const queued = useWaiting(channel), { known } = state
  const waiting = useMemo(() => { // an event may overtake the response
    queued.forEach(message => sent.add(message.nonce))
    return queued.filter(({ nonce }) => !known?.some(message => keyOf(message) === nonce))
  }, [queued, known])
  return { ...state, waiting, older: more("older"), newer: more("newer"), newest, keep, put, drop }
}
