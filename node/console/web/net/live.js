/* What happens while the page is open: one WebSocket for all event streams that the page listens to. If the connection
 * breaks, the next one goes on behind the last event that came, at whatever node answers: no event is missing or doubled.
 * A browser does not say why a handshake has failed. So a page without a socket asks by HTTP, and is then in one of
 * three states: connected again, marked as unreached, or signed out. It never looks live when it is not. */
import { Problem, checkConnection, elsewhere, failover, reached, renew, until, user } from "./api.js"

const sources = new Map() // the path of a stream: {id, after: its last cursor, listeners}
const FIRST_WAIT_MS = 300, LONGEST_WAIT_MS = 10000
const BEAT_MS = 25000, ANSWER_MS = 10000, OPEN_MS = 15000
const UNAUTHORIZED = 4401 // a close code
const BEGINS = /\.|cursor=/ // a path that says from where on it wants events
let lastId = 0, socket = null, heardAt = 0, wait = FIRST_WAIT_MS, again = 0, connecting = false
const HAND_OVER_MS = 55000 // so long before its token ends a socket with a call gives way to a new one
const asked = new Map() // by the id of a message: {socket, done, failed}
let attendant = null, endsAt = 0, former = null

/** False: there is no connection now. */
function send(message) {
  const isOpen = socket?.readyState === WebSocket.OPEN
  if (isOpen) socket.send(JSON.stringify(message))
  return isOpen
}

function subscribe(source) {
  const { id, after } = sources.get(source)
  send({ id, type: "subscribe", source, ...(after && { after }) })
}

async function connect() {
  clearTimeout(again)
  if (socket || connecting || sources.size === 0 && !attendant) return
  connecting = true
  try {
    await renew()
  } catch {
    return later()
  } finally {
    connecting = false
  }
  const own = socket = new WebSocket((elsewhere.get() || location.origin).replace(/^http/, "ws") + "/v1/ws", "belfry")
  endsAt = until()
  const old = former, arrived = new Set() // the channels whose homes know this socket
  let call = null
  const opening = setTimeout(() => own.readyState === WebSocket.CONNECTING && abandon(own), OPEN_MS)
  own.onopen = async () => {
    clearTimeout(opening)
    wait = FIRST_WAIT_MS
    if (user.get() && !reached.get()) checkConnection()
    beat()
    for (const path of sources.keys()) subscribe(path)
    call = await attendant?.("socket.new")
    if (!call || arrived.has(call)) old?.close() // not sooner: its end could reach the home first, and end the call
  }
  own.onmessage = ({ data }) => {
    heardAt = Date.now()
    own.hasResponded = true
    const said = JSON.parse(data)
    if (said.source === "calls" && said.event === "call.people") {
      arrived.add(said.data.channel)
      if (said.data.channel === call) old?.close()
    }
    if (said.source === "calls") attendant(said.event, said.data)
    else if (asked.has(said.id)) settle(said.id, said.error)
    else if (own === socket) hear(said)
  }
  own.onclose = ({ code }) => lose(own, code)
}

function settle(id, error) {
  const { done, failed } = asked.get(id)
  asked.delete(id)
  error ? failed(new Problem(error)) : done()
}

function lose(own, code) {
  for (const [id, one] of asked) if (one.socket === own) settle(id, { code: "unreachable" })
  if (own !== socket) return
  socket = null
  failover.look()
  if (user.get() && (!own.hasResponded || code === UNAUTHORIZED)) checkConnection()
  later()
}

/** A node that is frozen does not complete the closing handshake. */
function abandon(own) {
  own.close()
  lose(own)
}

/** Says whether the user looks at the page. When no answer comes, the node is gone, though nothing has told the browser so. */
function beat() {
  const own = socket, said = Date.now()
  if (!send({ id: 0, type: "presence", state: document.hidden ? "idle" : "online" })) return
  setTimeout(() => {
    if (own === socket && heardAt < said) abandon(own)
  }, ANSWER_MS)
}

/** A socket ends with its token, and a call with its socket. So a new one takes the call over before. */
function handOver() {
  if (!attendant || socket?.readyState !== WebSocket.OPEN || Date.now() < endsAt - HAND_OVER_MS) return
  former = socket
  socket = null
  connect()
}
setInterval(() => {
  handOver()
  beat()
}, BEAT_MS)

/** After a random time, so that the clients of a node that has died do not all come to the next one at once. */
function later() {
  clearTimeout(again)
  if (user.get()) again = setTimeout(connect, wait * (0.5 + Math.random()))
  wait = Math.min(2 * wait, LONGEST_WAIT_MS)
}

const tell = (source, event, data) => [...source.listeners].forEach(listener => listener(event, data))

/** Who listens to what happens from now on has loaded what he shows before, and may have missed something in between. */
function began(id) {
  const [path, source] = [...sources].find(([, one]) => one.id === id) ?? []
  if (source && !source.after && !BEGINS.test(path)) tell(source, "stream.gap")
}

/** Makes those listeners load again. */
export function refresh() {
  for (const [path, source] of [...sources]) if (!BEGINS.test(path)) tell(source, "stream.gap")
}

function hear(said) {
  const source = sources.get(said.source)
  if (said.type === "ok") began(said.id)
  else if (said.event === "stream.end" || said.error?.retryable) socket.close() // and go on with a new one
  else if (said.type === "event" && source) {
    source.after = said.cursor ?? source.after
    tell(source, said.event, said.data)
  }
}

/** Calls hear(event, data) for each event of a stream, such as "events", until the function that it returns is called.
 * "stream.gap" means that events are missing: load anew what you show. */
export function listen(source, hear) {
  if (!sources.has(source)) {
    sources.set(source, { id: ++lastId, listeners: new Set() })
    subscribe(source)
  }
  const { listeners } = sources.get(source)
  listeners.add(hear)
  connect()
  return () => {
    listeners.delete(hear)
    if (listeners.size > 0) return
    sources.delete(source)
    send({ type: "unsubscribe", source })
  }
}

/** Tells the others that the user writes in a channel. */
export const typing = channel => send({ type: "typing", channel })

/** Sends a message, and waits for its answer. Throws a Problem. */
export const ask = message => new Promise((done, failed) => {
  asked.set(++lastId, { socket, done, failed })
  if (!send({ id: lastId, ...message })) settle(lastId, { code: "unreachable" })
})

/** Calls hear(event, data) for what the node says of calls between people. "socket.new": say anew where the user is, and when that is answered return the channel of his call, if any. */
export function attend(hear) {
  attendant = hear
  connect()
}

const soon = () => {
  wait = FIRST_WAIT_MS
  connect()
}
addEventListener("online", soon)
elsewhere.hear(() => {
  if (socket && elsewhere.get()) abandon(socket)
  soon()
})
reached.hear(() => reached.get() && soon())
document.addEventListener("visibilitychange", () => {
  beat()
  if (!document.hidden) soon()
})
