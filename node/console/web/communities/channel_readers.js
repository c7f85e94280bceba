/* Who reads a channel: their list, leaving them, and the warning about a mention that reaches none of them. */
import { html } from "../preact.js"
import { call, user } from "../net/api.js"
import { confirmFirst, openDialog } from "../ui/dialog.js"
import { displayName } from "../chat/names.js"
import { Face, Name, Waiting, tell } from "../ui/parts.js"
import { useList } from "../ui/paged_list.js"
import { VIEW } from "./permissions.js"
import { usePresence } from "../chat/presence.js"
import { communities } from "../chat/unread.js"
import { explain, list, say } from "../words.js"
import "./community_words.js"

const MENTIONS_CHECKED = 10

function Page({ space, members }) {
  const states = usePresence(space, members)
  return members.map(member => html`<li key=${member.id}><${Face} name=${member.username} id=${member.id} />
    <div><${Name}>${displayName(member)}<//><p class="hint"><bdi>@${member.username}</bdi></p></div>
    ${states.get(member.id) === "online" && html`<small class="online">${say("online")}</small>`}</li>`)
}

const PAGE = 100 // as many as one stream of presence covers

function Readers({ channel }) {
  const path = `/spaces/${channel.space}/members?names=true&limit=${PAGE}&channel=${channel.id}`
  const [all, problem, , more] = useList(path), pages = []
  if (!all) return problem ? html`<p class="error" role="alert">${explain(problem)}</p>` : html`<${Waiting} />`
  for (let i = 0; i < all.items.length; i += PAGE) pages.push(all.items.slice(i, i + PAGE))
  return html`<ul class="found">${pages.map(members => html`<${Page} space=${channel.space} members=${members} />`)}
    </ul>${more}`
}

export const showReaders = channel => openDialog(say("readers"), Readers, { channel })

/** A denial stays until a manager lifts it, so it is only for a member whom a role admits. */
export function leaveChannel(channel, done) {
  const { id } = user.get(), { allow = 0, deny = 0 } = channel.overrides.find(one => one.role === id) ?? {}
  const put = deny => call("PUT", `/channels/${channel.id}/overrides/${id}`, { allow: 0, deny })
  const act = async () => {
    if (!(allow & VIEW) || (await put(deny)).permissions) await put(deny | VIEW)
    await done()
  }
  confirmFirst({ title: say("leave"), text: say("leaveChannelText", channel), act, leadsTo: ["spaces", channel.space] })
}

/** The member whose name the text begins with. A name may have spaces and dots, so the longest one wins. */
async function findMentioned(members, text) {
  const { items } = await call("GET", `${members}&q=${encodeURIComponent(/^[\p{L}\p{N}_]+|./u.exec(text)[0])}`)
  const fits = ({ username }) =>
    text.toLowerCase().startsWith(username.toLowerCase()) && !/^[\p{L}\p{N}_]/u.test(text.slice(username.length))
  return items.filter(fits).sort((a, b) => b.username.length - a.username.length)[0]
}

/** Tells the author of a message which of its mentions notify nobody. */
export async function checkMentions(text, channel) {
  const space = communities.get()?.find(one => one.channels.some(({ id }) => id === channel))
  if (!space) return
  const members = `/spaces/${space.id}/members?limit=100`, prose = text.replace(/(`+)[^]*?\1/g, " ")
  const tails = prose.match(/(?<=(?<![\p{L}\p{N}_/])@)[^\s@][^@]{0,64}/gu)?.slice(0, MENTIONS_CHECKED) ?? []
  const found = await Promise.all(tails.map(tail => findMentioned(members, tail)))
  const unreached = new Map(found.filter(Boolean).map(one => [one.id, "@" + one.username]))
  if (unreached.size > 0) {
    const { items } = await call("GET", `${members}&channel=${channel}&ids=${[...unreached.keys()]}`)
    items.forEach(reader => unreached.delete(reader.id))
  }
  const name = tails.map((tail, i) => !found[i] && /^(here|channel)\b/i.exec(tail)?.[0]).find(Boolean)
  const warnings = [
    unreached.size > 0 && say("mentionUnreached", { names: list([...unreached.values()]), n: unreached.size }),
    name && say("mentionIsText", { name }),
  ].filter(Boolean)
  if (warnings.length > 0 && user.get()) tell(warnings.join(" "))
}
