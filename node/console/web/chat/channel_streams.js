/* Follows a changing set of channels: their ordinary messages, edits and deletions come only to a stream that names
 * them. */
import { listen } from "../net/live.js"

const STREAM_CHANNELS = 100 // the server's limit
const STREAMS = 10 // beyond so many channels, only mentions are counted immediately

/** hear(event, data) also gets "stream.gap" when a stream has begun. */
export function channelStreams(hear) {
  const streams = new Map() // by path: {stop, hasBegun}

  function open(path) {
    const stream = { hasBegun: false }
    stream.stop = listen(path, (event, data) => {
      if (event === "stream.gap") stream.hasBegun = true
      hear(event, data)
    })
    return stream
  }

  function follow(ids) {
    const left = ids.slice(0, STREAMS * STREAM_CHANNELS).sort(), paths = []
    while (left.length > 0) paths.push("events?channels=" + left.splice(0, STREAM_CHANNELS))
    if (paths.length > 0) paths[0] += "&notifications=true"
    for (const [path, { stop }] of streams) if (!paths.includes(path) && streams.delete(path)) stop()
    for (const path of paths) if (!streams.has(path)) streams.set(path, open(path))
  }

  return { follow, haveBegun: () => [...streams.values()].every(stream => stream.hasBegun) }
}
