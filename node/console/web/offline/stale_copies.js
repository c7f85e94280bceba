/* Drops the offline copies of channels and communities that the user can no longer read. */
import { call } from "../net/api.js"
import { table } from "./local.js"
import { communities, talks } from "../chat/unread.js"

const copies = table("copies")

/** The lists may be incomplete or behind, so the server decides about each copy that they lack. */
export async function dropStaleCopies() {
  if (!communities.get() || !talks.get()) return
  const all = [...talks.get(), ...communities.get().flatMap(space => [space, ...space.channels])]
  const listed = new Set(all.map(one => one.id))
  for (const name of await copies.names()) {
    const [, kind, id] = /^\/?(messages|spaces)\/([\w-]{36})/.exec(name) ?? []
    if (!id || listed.has(id)) continue
    const path = kind === "messages" ? `/channels/${id}/messages?limit=1` : `/spaces/${id}/members?limit=1`
    await call("GET", path).catch(({ status }) => [403, 404].includes(status) && copies.remove([name]))
  }
}
