/* How much the user has not read yet, of all conversations and communities. */
import { call, user } from "./api.js"
import { listen } from "./live.js"
import { notify } from "./ring.js"
import { to } from "./route.js"
import { store } from "./store.js"
import { plain } from "./text.js"

/** By channel: {channel, space?, unread, mentions}. */
export const unread = store(new Map())
/** The conversations, newest first: [{id, members}]. */
export const talks = store(null)

const LOOK_MS = 30000, CHANNELS = 100 // of one event stream
const COMMUNITIES = 10 // so many tell at once; of the others the page hears when it looks
const told = new Map() // by channel: its newest message that this page was told of since it last looked
const MARK_MS = 3000 // between two marks of what is read
let mark = null, resting = 0 // {channel, message, isSent}: read, and not yet stored

export async function look() {
  const read = mark?.channel // the cluster still counts what is read there
  const [counts, conversations] = await Promise.all([call("GET", "/unread?limit=200"), call("GET", "/direct?limit=200")])
  unread.set(new Map(counts.items.filter(({ channel }) => channel !== read).map(channel => [channel.channel, channel])))
  const known = talks.get()?.map(talk => talk.id).join()
  if (known !== conversations.items.map(talk => talk.id).join()) talks.set(conversations.items)
  for (const [channel, message] of told) { // what the user does not want to be told of is not counted
    const { space } = unread.get().get(channel) ?? {}
    if (unread.get().has(channel)) notify(message.author ?? "belfry", plain(message), channel, space ? to("spaces", space, channel) : to("talks", channel))
  }
  told.clear()
}

async function communityChannels() {
  const { items } = await call("GET", "/spaces?limit=" + COMMUNITIES)
  const lists = await Promise.all(items.map(space => call("GET", `/spaces/${space.id}/channels`)))
  return lists.flatMap(list => list.items).filter(channel => channel.type === "text").map(channel => channel.id)
}

/** Listens to channels: always to those that it was last given. */
function ears() {
  let stop = () => {}, listened = "", asked = 0
  const hear = (event, message) => {
    if (event !== "message.created" && event !== "stream.gap") return
    if (message?.channel && message.author_id !== user.get()?.id) told.set(message.channel, message)
    clearTimeout(asked)
    asked = setTimeout(() => look().catch(() => {}), 200) // the next look is as good
  }
  return channels => {
    const next = channels.slice(0, CHANNELS).join()
    if (next === listened) return
    stop()
    listened = next
    stop = next ? listen("events?channels=" + next, hear) : () => {}
  }
}

/** Nothing tells of a new conversation, so the page looks now and then; of messages in those it knows it hears at once. */
export function watchUnread() {
  const hearTalks = ears(), hearCommunities = ears()
  const again = async () => {
    if (document.hidden) return
    await look().catch(() => {})
    hearTalks((talks.get() ?? []).map(talk => talk.id))
  }
  again().then(communityChannels).then(hearCommunities, () => {})
  const timer = setInterval(again, LOOK_MS)
  document.addEventListener("visibilitychange", again)
  return () => {
    clearInterval(timer)
    document.removeEventListener("visibilitychange", again)
    hearTalks([])
    hearCommunities([])
  }
}

/** Each mark is a write to the disks of the cluster. So the first is stored at once, and of those that follow it closely only the last. */
export function markRead(channel, message) {
  const left = new Map(unread.get())
  if (left.delete(channel)) unread.set(left)
  if (mark && mark.channel !== channel) storeMark()
  mark = { channel, message }
  if (!resting) storeMark()
}

/** Stores the mark that waits, if one does. */
export function storeMark() {
  const own = mark
  clearTimeout(resting)
  resting = 0
  if (!own || own.isSent) return
  own.isSent = true
  resting = setTimeout(storeMark, MARK_MS)
  call("PUT", `/channels/${own.channel}/read`, { message: own.message }).catch(() => {}) // the next one marks it, too
    .then(() => { if (mark === own) mark = null })
}
document.addEventListener("visibilitychange", () => document.hidden && storeMark())
