/* The messages of one channel, as they change. */
import { useEffect, useRef, useState } from "./preact.js"
import { backOff, call, random, user } from "./api.js"
import { listen } from "./live.js"
import { complain } from "./parts.js"

const PAGE = 100
const sent = new Set() // nonces of messages that were written in this page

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

/** A message has come, or has changed. If it was written here, it waits no more. */
function withMessages(now, messages) {
  const mine = new Set(messages.filter(message => message.author_id === user.get()?.id).map(message => message.nonce))
  return { ...now, known: merge(now.known ?? [], messages), waiting: now.waiting.filter(message => !mine.has(message.nonce)) }
}

/** Of the part of the channel that is not loaded. */
const isBeyond = ({ known, older, newer }, { id }) => older && id < known[0]?.id || newer && id > known.at(-1)?.id

/** Without the messages before the one id and behind the other. They can be loaded again. */
function within(now, first, last) {
  const from = Math.max(0, now.known.findIndex(({ id }) => id === first)), to = now.known.findIndex(({ id }) => id === last) + 1 || now.known.length
  return { ...now, known: now.known.slice(from, to), ...(from > 0 && { older: "&before=" + first }), ...(to < now.known.length && { newer: "&after=" + last }) }
}

/** Replaces :smile: and its like. Without the list of emoji the text goes as it was typed. */
const withEmoji = text => /:[\w+-]*[a-z+][\w+-]*:|:(?:-1|100):/.test(text) ? import("./emoji.js").then(emoji => emoji.withEmoji(text), () => text) : text

const goOn = cursor => cursor ? "&cursor=" + encodeURIComponent(cursor) : null

/** around: a message to begin at; without it, one begins with the newest.
 * {known: oldest first, at: the `around` that this list belongs to, waiting: messages on their way, which have no id, older, newer: load more, or null,
 * newest: begins anew at the end, keep(first, last): forgets what is beyond these ids, send, put, drop, problem}. */
export function useMessages(channel, around) {
  // older, newer: how to ask for the next page on that side. stream: {position}, from where on the changes are heard.
  // Each list that is loaded has a stream of its own, also at the same position: an event may have overtaken the list.
  const [state, setState] = useState({ known: null, waiting: [] }), turn = useRef(0)
  const last = useRef(Promise.resolve()) // messages go one after the other, so that they keep their order
  const path = `/channels/${channel}/messages?limit=${PAGE}`

  const put = message => setState(now => withMessages(now, [message]))
  const drop = id => setState(now => ({ ...now, known: now.known.filter(message => message.id !== id) }))
  const keep = (first, last) => setState(now => within(now, first, last))

  const load = async around => {
    const mine = ++turn.current
    const { items, next_cursor, position } = await call("GET", path + (around ? "&around=" + around : ""))
    if (mine !== turn.current) return
    const known = items.reverse(), end = around ? { newer: "&after=" + (known.at(-1)?.id ?? around) } : { stream: { position } }
    setState(({ waiting }) => ({ known, waiting, at: around, older: goOn(next_cursor), ...end }))
  }
  const newest = () => load().catch(complain)
  useEffect(() => {
    load(around).catch(problem => setState(now => ({ ...now, problem })))
    return () => { turn.current++ }
  }, [channel, around])
  useEffect(() => state.stream && listen(`events?channels=${channel}.${state.stream.position}`, (event, message) => {
    if (event === "stream.gap") newest()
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

  /** fields: text, reply_to, files. */
  const send = fields => {
    const message = { ...fields, nonce: random(), created_at: new Date().toISOString(), author: user.get().username, author_id: user.get().id }
    const say = problem => setState(now => ({ ...now, waiting: now.waiting.map(one => one.nonce === message.nonce ? { ...one, problem } : one) }))
    const go = async () => {
      say(null)
      try {
        put(await call("POST", `/channels/${channel}/messages`, { ...fields, text: await withEmoji(fields.text), files: fields.files?.map(file => file.id), nonce: message.nonce }))
      } catch (problem) {
        if (problem.code === "unreachable" || problem.status === 503) return backOff(problem, 0).then(go) // it waits as long as it takes
        say(problem)
      }
    }
    sent.add(message.nonce)
    message.again = () => { last.current = last.current.then(go) }
    setState(now => ({ ...now, waiting: [...now.waiting, message] }))
    message.again()
  }
  return { known: state.known, at: state.at, waiting: state.waiting, older: more("older"), newer: more("newer"), newest, keep, send, put, drop, problem: state.problem }
}
