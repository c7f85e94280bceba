/* Keeps the unread counts, the chats and the communities current from the account's event stream. Nothing polls.
 * A hidden tab delays timers, so none stands between a direct message or a mention and its badge or notification. */
import { reached, user } from "../net/api.js"
import { listen } from "../net/live.js"
import { notify, unnotify } from "../notifications/ring.js"
import { to } from "../ui/route.js"
import { authorOf, plain } from "./text.js"
import { allOf, coalesced, communities, look, reset, talks, unread } from "./unread.js"

const STREAM_CHANNELS = 100 // the server's limit
const STREAMS = 10 // beyond so many channels, only mentions are counted at once
const REST_MS = 1000 // between two reloads for ordinary messages, of which there can be many

/** The community whose name, channels or permissions an event has changed, if any. */
export function communityOf(event, data) {
  if (event.startsWith("space.")) return data.id
  return event.startsWith("channel.") && event !== "channel.read" ? data.space : undefined
}

const channelsOf = new Map() // by community; it is missing if it has changed
const loadCommunities = coalesced(async () => {
  const owner = user.get()?.id, loaded = []
  for (const space of await allOf("/spaces?limit=200")) {
    if (!channelsOf.has(space.id)) channelsOf.set(space.id, allOf(`/spaces/${space.id}/channels`))
    const channels = await channelsOf.get(space.id).catch(() => {
      channelsOf.delete(space.id) // the user has just left, or the next event tries again
      return []
    })
    loaded.push({ ...space, channels })
  }
  if (owner === user.get()?.id) communities.set(loaded)
})

const isOwn = message => message.author_id === user.get()?.id

function announce(message, address) {
  notify(authorOf(message) ?? "belfry", plain(message), message.channel, address, message.id)
}

function hearAccount(event, data) {
  const space = communityOf(event, data), isGap = event === "stream.gap"
  if (event === "message.direct" && !data.muted && !isOwn(data)) announce(data, to("talks", data.channel))
  if (event === "message.mentioned" && !isOwn(data)) announce(data, to("spaces", "at", data.channel, data.id))
  if (event === "channel.read" && data.unread === 0) unnotify(data.channel)
  if (isGap) channelsOf.clear()
  if (space) channelsOf.delete(space)
  if (isGap || space) loadCommunities()
  if (isGap || /^(message|conversation|space|channel)\./.test(event)) look()
}

/** Ordinary messages of communities, and edits that change a preview, come only for channels that a stream names. */
function watchChannels() {
  const streams = new Map(), newest = new Map() // by path: how to stop it; by channel: a message not yet announced
  const reload = coalesced(async () => {
    const before = unread.get(), messages = [...newest.values()]
    newest.clear()
    await look()
    for (const message of messages) { // a muted channel's count does not grow
      const now = unread.get().get(message.channel)
      if (now?.space && now.unread > (before.get(message.channel)?.unread ?? 0)) {
        announce(message, to("spaces", now.space, message.channel))
      }
    }
    await new Promise(done => setTimeout(done, REST_MS))
  })
  const hear = (event, message) => {
    if (event === "message.created" && !isOwn(message)) newest.set(message.channel, message)
    if (/^(message\.(created|changed|deleted)|stream\.gap)$/.test(event)) reload()
  }
  const follow = paths => {
    for (const [path, stop] of streams) if (!paths.includes(path) && streams.delete(path)) stop()
    for (const path of paths) if (!streams.has(path)) streams.set(path, listen(path, hear))
  }
  const update = () => {
    const channels = (communities.get() ?? []).flatMap(space => space.channels).filter(one => one.type === "text")
    const ids = [...(talks.get() ?? []).slice(0, STREAM_CHANNELS), ...channels].map(one => one.id)
      .slice(0, STREAMS * STREAM_CHANNELS).sort()
    const paths = []
    while (ids.length > 0) paths.push("events?channels=" + ids.splice(0, STREAM_CHANNELS))
    follow(paths)
  }
  return [talks.hear(update), communities.hear(update), () => follow([])]
}

/** A view that closes saves its copy once more, so this waits a moment. */
function watchCopies() {
  let timer = null
  const drop = () => {
    timer = null
    if (reached.get()) import("../offline/stale_copies.js").then(({ dropStaleCopies }) =>
      dropStaleCopies()).catch(() => {})
  }
  const changed = () => { timer ??= setTimeout(drop, REST_MS) }
  return [talks.hear(changed), communities.hear(changed), () => clearTimeout(timer)]
}

/** Runs until the function that it returns is called. */
export function watchAccount() {
  const stops = [listen("events", hearAccount), ...watchChannels(), ...watchCopies()]
  hearAccount("stream.gap")
  return () => {
    stops.forEach(stop => stop())
    communities.set(null)
    reset()
  }
}
