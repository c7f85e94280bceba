/* What is written in a channel, and where one writes. */
import { html, useEffect, useMemo, useRef, useState } from "../preact.js"
import { user } from "../net/api.js"
import { attach } from "../files/attachments.js"
import { Composer } from "./composer.js"
import { dayInWords, isoDay } from "../ui/dates.js"
import { Icon } from "../ui/icons.js"
import { listen } from "../net/live.js"
import { useLongList } from "../ui/long_list.js"
import { Message, haveOneAuthor } from "./message.js"
import { keyOf, placeOf, useMessages } from "./messages.js"
import { useDisplayNames } from "./names.js"
import { Empty, Waiting, complain } from "../ui/parts.js"
import { go, revisits, to } from "../ui/route.js"
import { lastSeen } from "./sending.js"
import { today } from "../ui/today.js"
import { markRead, markUnread, setReading } from "./unread.js"
import { explain, list as listed, say } from "../words.js"

const CLOSE_MS = 5 * 60000 // messages of one author in this time stand together
const MANAGES = 0x401      // rights to delete messages of others: that one, or all
const FOCUS_EVENTS = ["focus", "blur", "visibilitychange"]
const LOAD_ROWS = 50      // so close to what is loaded, more is loaded
const SPARE_ROWS = 200    // so many are kept on each side of those that are drawn: more than LOAD_ROWS and a page

const Day = ({ at }) => today.use() && html`<p class="day"><span>${dayInWords(at)}</span></p>`

/** Draws only what is new: a message that is the same as before keeps its element. */
function useRows(known, all, keys, { from, to }, around, firstUnread, tools) {
  const drawn = useRef(new Map())
  const find = id => {
    const found = known[placeOf(known, id)]
    return found?.id === id ? found : undefined
  }
  const rows = all.slice(from, to).map((message, i) => {
    const key = keys[from + i], before = all[from + i - 1], at = new Date(message.created_at), old = drawn.current.get(key)
    const newDay = !before || isoDay(new Date(before.created_at)) !== isoDay(at)
    const isNew = !!firstUnread && message.id === firstUnread
    const first = newDay || isNew || !haveOneAuthor(before, message) || at - new Date(before.created_at) > CLOSE_MS
    const answered = message.reply_to && find(message.reply_to), found = !!around && message.id === around
    if (old && old.message === message && old.tools === tools && old.found === found && old.newDay === newDay && old.isNew === isNew && old.first === first && old.answered === answered) return [key, old]
    return [key, { message, tools, found, newDay, isNew, first, answered, row: html`<li key=${key}>
      ${newDay && html`<${Day} at=${at} />`}${isNew && html`<p class="day new"><span>${say("new")}</span></p>`}
      <${Message} message=${message} first=${first} answered=${answered} found=${found} tools=${tools} /></li>` }]
  })
  drawn.current = new Map(rows)
  return rows.map(([, { row }]) => row)
}

function Typing({ channel, space }) {
  const [users, setUsers] = useState([]), names = useDisplayNames(users, space)
  useEffect(() => listen("presence?channels=" + channel, (event, said) => event === "typing" && setUsers(said.users)), [channel])
  return html`<p class="typing" aria-live="polite">${users.length > 0 && say("typing", { names: listed(names) })}</p>`
}

/** Loads more when the user comes close to an end of what is there. */
function useMore({ from, to }, count, older, newer) {
  const loading = useRef(false), [, again] = useState()
  useEffect(() => {
    const load = from < LOAD_ROWS && older ? older : to > count - LOAD_ROWS && newer ? newer : null
    if (!load || loading.current) return
    loading.current = true
    load().catch(complain).finally(() => {
      loading.current = false
      again({}) // one page may not be enough
    })
  })
}

/** Whenever the list grows at its end, what is far from the window is forgotten: a page may stay open for weeks. */
function useBound({ from, to }, known, keep) {
  useEffect(() => {
    const first = known?.[from - SPARE_ROWS], last = known?.[to + SPARE_ROWS]
    if (first || last) keep(first?.id, last?.id)
  }, [known?.at(-1)?.id])
}

const carriesFiles = event => event.dataTransfer?.types.includes("Files")

/** Files that are dropped anywhere on it: [whether some hang over it, handlers]. */
function useDrop(add) {
  const [over, setOver] = useState(false)
  return [over, {
    onDragOver: event => {
      if (!carriesFiles(event)) return
      event.preventDefault()
      setOver(true)
    },
    onDragLeave: event => event.currentTarget.contains(event.relatedTarget) || setOver(false),
    onDrop: event => {
      if (!carriesFiles(event)) return
      event.preventDefault()
      setOver(false)
      add(event.dataTransfer.files)
    },
  }]
}

/** Marks what the user has seen: all, while the list is at its end and the window has the focus.
 * Returns a ref that holds this off, for a user who has marked a message as unread. */
function useReadMark(channel, known, atEnd) {
  const held = useRef(false), marked = useRef(), newest = known?.at(-1)
  useEffect(() => {
    const read = () => {
      const reads = atEnd && newest && !held.current && !document.hidden && document.hasFocus()
      setReading(channel, reads)
      // Another's message may have overtaken the user's own.
      const theirs = reads && known.findLast(one => one.author_id !== user.get()?.id)
      if (theirs && (theirs === newest || theirs.id !== marked.current)) markRead(channel, marked.current = theirs.id)
    }
    read()
    FOCUS_EVENTS.forEach(name => addEventListener(name, read))
    return () => FOCUS_EVENTS.forEach(name => removeEventListener(name, read))
  }, [newest?.id, atEnd])
  useEffect(() => () => setReading(channel, false), [])
  return held
}

/** On leaving, marks the unread messages that the user has scrolled past. last(): the id of the last of them, if any. */
function usePartlyRead(channel, last) {
  const now = useRef()
  now.current = last
  useEffect(() => () => {
    const id = user.get() && now.current()
    if (id) markRead(channel, id)
  }, [])
}

/** channel: {id, space?, permissions?}; place: where it is shown, for to(); around: a message to begin at; people(start): who can be named here. */
export function Thread({ channel, place, around, mayWrite = true, mayReact = mayWrite, mayAttach = mayWrite, pins, people }) {
  const { known, at, visit, start, firstUnread, isCopy, waiting, older, newer, newest, keep, put, drop, problem } = useMessages(channel.id, around, revisits.use())
  const all = useMemo(() => known || waiting.length > 0 ? [...known ?? [], ...waiting] : null, [known, waiting]), keys = useMemo(() => all?.map(keyOf) ?? [], [all])
  const [over, drops] = useDrop(files => attach(channel.id, files)), composer = useRef(), begin = at ?? start
  const list = useLongList(keys, begin && keys[placeOf(known, begin)], [begin, visit], !!newer)
  const manages = (channel.permissions & MANAGES) !== 0
  const held = useReadMark(channel.id, known, list.atEnd && !newer && !isCopy)
  // Sending scrolls to the end.
  if (!newer) lastSeen.set(channel.id, known?.at(-1)?.id)
  usePartlyRead(channel.id, () => {
    const id = start && !held.current && !(list.atEnd && !newer) && known[list.passed() - 1]?.id
    return id && id >= start && id
  })
  const unreadFrom = message => {
    held.current = true
    markUnread(message).catch(complain)
  }
  const tools = useMemo(() => ({ put, drop, isLive: true, manages, mayReact, unreadFrom, people, pins: pins || manages, space: channel.space, address: id => to(...place, id),
    ...(mayWrite && { reply: message => composer.current.reply(message), rewrite: entry => composer.current.rewrite(entry), focus: () => composer.current.focus() }) }), [channel.id, manages, mayWrite, mayReact, !people])
  const rows = useRows(known ?? [], all ?? [], keys, list, at, firstUnread, tools)
  useMore(list, keys.length, older, newer)
  useBound(list, known, keep)
  const toNewest = () => {
    if (newer && around) return go(...place)
    newest()
    list.toEnd()
  }
  const wrote = () => {
    held.current = false
    toNewest()
  }
  const editLast = () => {
    if (newer || !list.atEnd) return false // the last of the drawn rows need not be the user's last message
    const own = list.box.current.querySelectorAll(".message.mine")
    own[own.length - 1]?.dispatchEvent(new Event("edit"))
    return own.length > 0
  }
  if (problem) return html`<${Empty} title=${explain(problem)} />`
  return html`<div class=${over ? "thread over" : "thread"} ...${mayWrite && mayAttach ? drops : {}}>
    <div class="messages" ref=${list.box} tabindex="0" role="log" aria-label=${say("messages")}>
      ${!all ? html`<${Waiting} />` : all.length === 0 ? html`<${Empty} title=${say(channel.history_hidden ? "historyHidden" : "noMessages")}>
          ${!channel.history_hidden && html`<p>${say("noMessagesNext")}</p>`}<//>`
        : html`<ol><li class="space" aria-hidden="true" />${rows}<li class="space" aria-hidden="true" /></ol>`}
    </div>
    ${all?.length > 0 && (!list.atEnd || newer) && html`<button type="button" class="newest second" onClick=${toNewest}>${say("toNewest")}</button>`}
    <${Typing} channel=${channel.id} space=${channel.space} />
    ${mayWrite ? html`<${Composer} key=${channel.id} channel=${channel.id} handle=${composer} wrote=${wrote} people=${people} editLast=${editLast} mayAttach=${mayAttach} />`
      : html`<p class="hint">${say("readOnly")}</p>`}
  </div>`
}
