/* Loads the messages that replies quote, where the view does not have them. */
import { useEffect, useState } from "../preact.js"
import { call } from "../net/api.js"
import { store } from "../ui/store.js"

const CACHED_MAX = 200
const cache = new Map() // by id: a promise of the message
const version = store(0)
let queue = Promise.resolve() // one at a time, so that many replies delay no other call

/** Call it when a message has changed; without an id, when any may have. */
export function forgetQuoted(id) {
  if (!id) cache.clear()
  if (!id || cache.delete(id)) version.set(version.get() + 1)
}

/** Reads a list, because a GET of the message would also return that of a blocked user. */
function load(channel, id) {
  if (!cache.has(id)) {
    if (cache.size >= CACHED_MAX) cache.delete(cache.keys().next().value)
    queue = queue.then(() => call("GET", `/channels/${channel}/messages?limit=2&around=${id}`))
      .then(({ items }) => items.find(one => one.id === id), () => void cache.delete(id))
    cache.set(id, queue)
  }
  return cache.get(id)
}

/** The message that this one replies to, if the user can see it. known: that message, if the view has it. */
export function useQuoted({ channel, reply_to }, known) {
  const [loaded, setLoaded] = useState()
  useEffect(() => {
    if (known) setLoaded(undefined)
    else load(channel, reply_to).then(setLoaded)
  }, [reply_to, !known, version.use()])
  return known ?? loaded
}
