/* Keeps the unread counts, the chats and the communities current from the account's event stream. Nothing polls.
 * A hidden tab delays timers, so none stands between a direct message or a mention and its badge or notification. */
import { reached, user } from "../net/api.js"
import { channelStreams } from "./channel_streams.js"
import { saveCopy } from "../offline/copies.js"
import { levelExpiry } from "./level_expiry.js"
import { listen } from "../net/live.js"
import { forgetQuoted } from "./quoted.js"
import { notify, unnotify } from "../notifications/ring.js"
import { to } from "../ui/route.js"
import { TALKS_PATH, loadTalks, talkOf, updateTalk } from "./talk_list.js"
import { authorOf, channelOf, plain } from "./text.js"
import { allOf, channelEvent, coalesced, communities, counter, reset, talks, unread } from "./unread.js"
import { unreadCounter } from "./unread_counter.js"

const STREAM_WAIT_MS = 1500 // after so long, a list is loaded although its stream has not begun
const STALE_MS = 600000 // a tab that is shown again reloads older counts
const COPY_MS = 1000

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

let streams, expiry
let listsLoading = 0, countsTimer = null, countedAt = 0, isOpening = true

function loadCounts() {
  clearTimeout(countsTimer)
  countsTimer = null
  countedAt = Date.now()
  counter.get()?.load()
}

function followChannels() {
  if (listsLoading > 0 && isOpening && countsTimer) return // subscribe once, with both lists
  const channels = (communities.get() ?? []).flatMap(space => space.channels).filter(one => one.type === "text")
  streams.follow([...talks.get() ?? [], ...channels].map(one => one.id))
}

/** Runs these loads of lists, follows their channels, and loads the counts when all streams have begun. In this order
 * nothing is missed, and nothing is loaded twice. */
async function reload(...loads) {
  countsTimer ??= setTimeout(() => {
    loadCounts()
    followChannels()
  }, STREAM_WAIT_MS)
  listsLoading++
  await Promise.all(loads.map(load => load()))
  if (--listsLoading > 0) return
  followChannels()
  if (!streams.haveBegun() && reached.get()) return
  isOpening = false
  loadCounts()
}

/** For changes that have no event, such as a block. */
export function reloadChats() {
  forgetQuoted()
  return reload(loadTalks)
}

function hearMessage(message, isDirect) {
  if (isDirect) updateTalk(message)
  if (isOwn(message)) counter.get().recount(message.channel, false) // it may have moved the read mark
  else counter.get().add(message, isDirect)
}

function hearAccount(event, data) {
  const space = communityOf(event, data), { recount } = counter.get()
  if (event === "message.direct") {
    if (!data.muted && !isOwn(data)) announce(data, to("talks", data.channel))
    if (data.mentions || data.reply_to) recount(data.channel)
    hearMessage(data, true)
  } else if (event === "message.mentioned") {
    if (!isOwn(data)) announce(data, to("spaces", "at", data.channel, data.id))
    if (channelOf(data.channel) || talkOf(data.channel)) recount(data.channel) // a wall has no count
  } else if (event === "channel.read") {
    if (data.unread === 0) unnotify(data.channel)
    if (channelOf(data.channel) || !data.space) recount(data.channel)
  } else if (event.startsWith("conversation.")) {
    reload(loadTalks)
  } else if (event === "stream.gap") {
    channelsOf.clear()
    reload(loadCommunities, loadTalks)
  } else if (space) {
    channelsOf.delete(space)
    if (event === "channel.changed" && data.type !== "folder") loadCommunities().then(() => recount(data.id))
    else reload(loadCommunities)
  }
}

function hearChannels(event, data) {
  channelEvent.set([event, data])
  if (event === "message.created") {
    if (!talkOf(data.channel)) hearMessage(data, false)
  } else if (event === "message.changed" || event === "message.deleted") {
    if (talkOf(data.channel)) updateTalk(data, event === "message.deleted")
    forgetQuoted(data.id)
    counter.get().change(data)
  } else if (event === "notifications.changed") {
    reload(() => expiry.load(data.id))
  } else if (event === "stream.gap") {
    if (isOpening) reload()
    else reloadChats()
  }
}

/** Events change the lists, but not their offline copies. A view that closes saves its copy once more, so this waits a
 * moment before it drops any. */
function watchCopies() {
  let timer = null, listed = null
  const renew = () => {
    timer = null
    if (!reached.get() || !talks.get()) return
    saveCopy(TALKS_PATH, { items: talks.get() })
    saveCopy("/unread?limit=200", { items: [...unread.get().values()] })
    const ids = [...talks.get(), ...communities.get()?.flatMap(space => [space, ...space.channels]) ?? [{}]]
      .map(one => one.id).sort().join()
    if (ids === listed) return
    listed = ids
    import("../offline/stale_copies.js").then(({ dropStaleCopies }) => dropStaleCopies()).catch(() => {})
  }
  const changed = () => { timer ??= setTimeout(renew, COPY_MS) }
  return [talks.hear(changed), communities.hear(changed), unread.hear(changed), () => clearTimeout(timer)]
}

/** The first load waits for the stream's "stream.gap", unless no node responds. */
function loadWithoutStream() {
  const stop = () => stops.splice(0).forEach(one => one())
  const load = () => {
    stop()
    hearAccount("stream.gap")
  }
  const timer = setTimeout(load, reached.get() ? STREAM_WAIT_MS : 0)
  const stops = [listen("events", event => event === "stream.gap" && stop()), () => clearTimeout(timer)]
  return stop
}

document.addEventListener("visibilitychange", () => {
  if (!document.hidden && !isOpening && counter.get() && Date.now() - countedAt > STALE_MS) reloadChats()
})

/** Runs until the function that it returns is called. */
export function watchAccount() {
  isOpening = true
  streams = channelStreams(hearChannels)
  expiry = levelExpiry(reload)
  counter.set(unreadCounter({
    spaceOf: id => channelOf(id)?.space,
    onUnread: (message, space) => space && announce(message, to("spaces", space, message.channel)),
    onSetting: expiry.note,
  }))
  const stops = [listen("events", hearAccount), loadWithoutStream(), talks.hear(followChannels),
    communities.hear(followChannels), ...watchCopies(), counter.get().stop, expiry.stop]
  return () => {
    stops.forEach(stop => stop())
    streams.follow([])
    communities.set(null)
    forgetQuoted()
    reset()
  }
}
