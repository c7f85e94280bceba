/* Counts unread messages from events, because /unread reads every partition, and every member would load it for every
 * message. A channel's first event fetches its baseline: the server's counts up to the id `counted_to`. Invariant: the
 * channel's count is that baseline plus the messages with a greater id. So it does not matter whether an event arrives
 * before or after the response, or twice. Whatever else can change the count fetches a new baseline. */
import { call } from "../net/api.js"
import { allOf, coalesced, isBeingRead, unread as counts } from "./unread.js"

const UNREAD_MAX = 100 // the server's counts stop there too
const THROTTLE_MS = 1000 // between two requests for a channel, unless a user waits for the count

/** spaceOf(channel): its community. onUnread(message, space): a new message counts. onSetting(channel, setting). */
export function unreadCounter({ spaceOf, onUnread, onSetting }) {
  const channels = new Map()
  let generation = 0 // rises when events may have been missed, which voids all baselines
  let isStopped = false

  function stateOf(id) {
    if (!channels.has(id)) {
      const state = { id, baseline: null, recentIds: new Set(), pending: 0, fetchedAt: -Infinity }
      channels.set(id, Object.assign(state, { fetch: coalesced(() => fetchBaseline(state)) }))
    }
    return channels.get(id)
  }

  function put(map, count) {
    if (count.unread + count.mentions > 0 && !isBeingRead(count.channel)) map.set(count.channel, count)
    else map.delete(count.channel)
    return map
  }

  function countOf({ id, baseline: { unread, mentions, counted_to, notifications }, recentIds }) {
    const added = notifications?.level === "all" ? [...recentIds].filter(one => one > counted_to).length : 0
    const space = spaceOf(id) ?? counts.get().get(id)?.space
    return { channel: id, space, unread: Math.min(unread + added, UNREAD_MAX), mentions }
  }

  function publish(state) {
    const { unannounced, baseline } = state
    counts.set(put(new Map(counts.get()), countOf(state)))
    const count = counts.get().get(state.id)
    if (count?.unread && unannounced?.id > (baseline.message ?? "")) onUnread(unannounced, count.space)
    state.unannounced = null
  }

  async function request(id) {
    try {
      return await call("GET", `/channels/${id}/read?baseline=true`)
    } catch (problem) {
      if (problem.status === 404) return { unread: 0, mentions: 0 }
      throw problem
    }
  }

  async function fetchBaseline(state) {
    const asked = generation
    state.baseline = null
    if (isStopped || isBeingRead(state.id)) return
    state.fetchedAt = performance.now()
    const baseline = await request(state.id)
    if (isStopped || isBeingRead(state.id)) return
    if (asked !== generation) return fetchBaseline(state)
    state.baseline = baseline
    if (baseline.notifications?.until) onSetting(state.id, baseline.notifications)
    publish(state)
  }

  /** Fetches a channel's baseline again. Without isUrgent, a burst of changes shares one request. */
  async function recount(id, isUrgent = true) {
    const state = stateOf(id), waitMs = isUrgent ? 0 : state.fetchedAt + THROTTLE_MS - performance.now()
    if (waitMs > 0) return void (state.timer ??= setTimeout(recount, waitMs, id))
    clearTimeout(state.timer)
    state.timer = null
    state.pending++
    await state.fetch()
    state.pending--
  }

  return {
    recount,

    /** Loads all counts. A baseline that was requested after the list takes precedence. */
    load: coalesced(async () => {
      if (isStopped) return
      generation++
      for (const state of channels.values()) state.baseline = null
      const listed = await allOf("/unread?limit=200")
      const followed = [...channels.values()].filter(state => state.baseline).map(countOf)
      if (!isStopped) counts.set([...listed, ...followed].reduce(put, new Map()))
    }),

    /** Counts a new message of another user. */
    add(message, isUrgent) {
      const state = stateOf(message.channel), { recentIds } = state
      if (recentIds.has(message.id)) return
      recentIds.add(message.id)
      if (recentIds.size > UNREAD_MAX) recentIds.delete([...recentIds].sort()[0])
      if (isBeingRead(state.id)) return
      state.unannounced = message
      if (state.pending > 0) return // the response will add it
      const { counted_to, notifications } = state.baseline ?? {}
      if (counted_to && !(Date.parse(notifications.until) <= Date.parse(message.created_at))) publish(state)
      else recount(state.id, isUrgent)
    },

    /** A message has changed or is deleted. Reactions, and changes of what is read, need no request. */
    change({ channel, id, reactions, mentions, edited_at }) {
      const state = stateOf(channel), { baseline } = state
      if (reactions && !edited_at && state.recentIds.has(id)) return
      if (state.unannounced?.id === id) state.unannounced = null
      if (!(id <= baseline?.message) || baseline.mentions > 0 || mentions) recount(channel, false)
    },

    stop() {
      isStopped = true
    },
  }
}
