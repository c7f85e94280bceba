/* Communities and their channels. */
import { html, useEffect, useState } from "./preact.js"
import { call } from "./api.js"
import { Channel } from "./channel.js"
import { Icon } from "./icons.js"
import { later } from "./later.js"
import { Members } from "./members.js"
import { Empty, Face, Field, Menu, Name, Share, Waiting, complain, tell, useLoaded, useSubmit } from "./parts.js"
import { go, to } from "./route.js"
import { CHANGE, CHANNELS, INVITE, MANAGE_ROLES, Settings, WRITE, may } from "./space_settings.js"
import { unread } from "./unread.js"
import { explain, say } from "./words.js"

// ---- which community ----

function Found({ space }) {
  const join = () => call("POST", `/spaces/${space.id}/join`).then(() => go("spaces", space.id), complain)
  return html`<li><${Face} name=${space.name} /><div><${Name}>${space.name}<//><p class="hint" dir="auto">${space.description || say("memberCount", { n: space.members })}</p></div>
    <button type="button" class="second" onClick=${join}>${say("join")}</button></li>`
}

function Discover({ own }) {
  const [asked, ask] = useState(""), [found] = useLoaded("/spaces/discover?limit=20" + (asked && "&q=" + encodeURIComponent(asked)))
  const list = found?.items.filter(space => !own.some(one => one.id === space.id))
  if (!asked && !list?.length) return null
  return html`<section><h2>${say("discover")}</h2>
    <input type="search" aria-label=${say("search")} placeholder=${say("search")} maxlength="100" onChange=${event => ask(event.target.value.trim())} />
    ${list?.length === 0 && html`<p class="hint">${say("nothingFound")}</p>`}
    <ul class="found">${list?.map(space => html`<${Found} key=${space.id} space=${space} />`)}</ul></section>`
}

function Create() {
  const [busy, problem, submit] = useSubmit(async ({ name, open }) => {
    const space = await call("POST", "/spaces", { name, public: open === "on" })
    const channel = await call("POST", `/spaces/${space.id}/channels`, { name: say("general") })
    go("spaces", space.id, channel.id)
  })
  return html`<form onSubmit=${submit} class="card"><h2>${say("newSpace")}</h2>
    <${Field} name="name" label=${say("name")} maxlength="100" required error=${problem && explain(problem)} />
    <label class="choice"><input type="checkbox" name="open" /> ${say("publicSpace")}</label>
    <button disabled=${busy}>${say("create")}</button></form>`
}

function All() {
  const [mine, problem] = useLoaded("/spaces?limit=200"), counts = unread.use()
  if (problem) return html`<${Empty} title=${explain(problem)} />`
  const count = space => [...counts.values()].filter(one => one.space === space.id).reduce((sum, one) => sum + one.unread, 0)
  return html`<div class="column"><h1>${say("spaces")}</h1>
    ${!mine ? html`<${Waiting} />` : mine.items.length === 0 ? html`<${Empty} title=${say("noSpaces")}><p>${say("noSpacesNext")}</p><//>` : html`
      <ul class="choices large">${mine.items.map(space => html`<li key=${space.id}><a href=${to("spaces", space.id)}><${Face} name=${space.name} />
        <${Name}>${space.name}<//>${count(space) > 0 && html`<b class="count" aria-label=${say("unread", { n: count(space) })}>${count(space)}</b>`}</a></li>`)}</ul>`}
    <${Create} />
    ${mine && html`<${Discover} own=${mine.items} />`}</div>`
}

/** An invitation's address leads here. */
function Invitation({ code }) {
  const path = "/invitations/" + encodeURIComponent(code), [space, problem] = useLoaded(path)
  const join = () => call("POST", path).then(joined => go("spaces", joined.id), complain)
  if (problem) return html`<${Empty} title=${problem.status === 404 ? say("noInvitation") : explain(problem)} />`
  return !space ? html`<${Waiting} />` : html`<div class="column"><div class="card"><h1><${Name}>${space.name}<//></h1>
    <p dir="auto">${space.description}</p><p>${say("memberCount", { n: space.members })}</p><button type="button" onClick=${join}>${say("join")}</button></div></div>`
}

/** Who knows a channel alone is led to its community. */
function Lead({ channel, message }) {
  const [found, problem] = useLoaded("/channels/" + channel)
  useEffect(() => { if (found) location.replace(to("spaces", found.space, channel, message)) }, [found])
  return problem ? html`<${Empty} title=${explain(problem)} />` : html`<${Waiting} />`
}

// ---- one community ----

function NewChannel({ space, done }) {
  const [busy, problem, submit] = useSubmit(async ({ name, type }) => done(await call("POST", `/spaces/${space}/channels`, { name, type })))
  return html`<form onSubmit=${submit} class="card"><${Field} name="name" label=${say("newChannel")} maxlength="100" required error=${problem && explain(problem)} />
    <label class="choice"><input type="checkbox" name="type" value="voice" /> ${say("voiceChannel")}</label>
    <button disabled=${busy}>${say("create")}</button></form>`
}

function Invite({ space, close }) {
  const [address, setAddress] = useState(null)
  useEffect(() => {
    call("POST", `/spaces/${space}/invitations`, {}).then(({ code }) => setAddress(location.origin + "/" + to("spaces", "join", code)), problem => {
      complain(problem)
      close()
    })
  }, [])
  return address && html`<${Share} address=${address} text=${say("invitation")} close=${close} />`
}

/** What can be done with a channel by those who manage channels. */
function channelActions(channel, again) {
  const path = "/channels/" + channel.id
  const rename = name => name && call("PATCH", path, { name }).then(again, complain)
  const remove = () => {
    again(items => items.filter(one => one.id !== channel.id))
    tell(say("deleted"), () => again(), () => call("DELETE", path).then(() => again(), complain))
  }
  return !may(channel, CHANNELS) ? [] : [[say("rename"), () => rename(prompt(say("name"), channel.name))], [say("deleteChannel"), remove]]
}

const PANELS = { members: Members, settings: Settings }
const Voice = later(() => import("./voice_view.js"))

function Space({ id, at, around }) {
  const [space, problem, again] = useLoaded("/spaces/" + id), [channels, , channelsAgain] = useLoaded(`/spaces/${id}/channels`)
  const [open, setOpen] = useState(null), counts = unread.use(), close = () => setOpen(null)
  if (problem) return html`<${Empty} title=${explain(problem)} />`
  if (!space || !channels) return html`<${Waiting} />`
  const readable = channels.items.filter(one => one.type !== "folder"), Panel = PANELS[at]
  const channel = Panel ? null : readable.find(one => one.id === at) ?? (matchMedia("(min-width: 50rem)").matches ? readable.find(one => one.type === "text") : null)
  const leave = () => {
    go("spaces")
    tell(say("left"), () => go("spaces", id), () => call("DELETE", `/spaces/${id}/members/me`).catch(complain))
  }
  const made = one => {
    close()
    channelsAgain()
    go("spaces", id, one.id)
  }
  const manages = may(space, CHANGE) || may(space, MANAGE_ROLES) || may(space, INVITE)
  const actions = [...(may(space, CHANNELS) ? [[say("newChannel"), () => setOpen("channel")]] : []), [say("leave"), leave]]
  const people = async start => (await call("GET", `/spaces/${id}/members?limit=6` + (start && "&q=" + encodeURIComponent(start)))).items.map(one => one.username)
  const place = (name, icon) => html`<li><a href=${to("spaces", id, name)} aria-current=${at === name ? "true" : null}><${Icon} name=${icon} />${say(name)}</a></li>`
  return html`<div class=${"panes" + (at ? " chosen" : "")}>
    <aside><header><a class="quiet button" href=${to("spaces")} aria-label=${say("spaces")}><${Icon} name="back" /></a><h1><${Name}>${space.name}<//></h1>
        <${Menu} label=${say("more")} icon="more" actions=${actions} /></header>
      ${may(space, INVITE) && open !== "invite" && html`<p class="begin"><button type="button" class="second" onClick=${() => setOpen("invite")}><${Icon} name="plus" />${say("invite")}</button></p>`}
      ${open === "invite" && html`<${Invite} space=${id} close=${close} />`}
      ${open === "channel" && html`<${NewChannel} space=${id} done=${made} />`}
      <ul class="choices">${readable.map(one => html`<li key=${one.id}><a href=${to("spaces", id, one.id)} aria-current=${one === channel ? "true" : null}>
        <${Icon} name=${one.type === "voice" ? "voice" : "hash"} /><${Name}>${one.name}<//>${one.type === "voice" && html`<span class="hidden">${say("voiceChannel")}</span>`}
        ${one !== channel && counts.has(one.id) && html`<b class="count" aria-label=${say("unread", { n: counts.get(one.id).unread })}>
          ${counts.get(one.id).unread}</b>`}</a></li>`)}${place("members", "people")}${manages && place("settings", "pen")}</ul></aside>
    ${Panel ? html`<section class="pane"><header><a class="back quiet button" href=${to("spaces", id)} aria-label=${say("back")}><${Icon} name="back" /></a><h2>${say(at)}</h2></header>
        <div class="panel whole"><${Panel} space=${space} again=${again} /></div></section>`
      : channel?.type === "voice" ? html`<${Voice} key=${channel.id} channel=${channel} back=${to("spaces", id)} actions=${channelActions(channel, channelsAgain)} />`
      : channel ? html`<${Channel} key=${channel.id} channel=${channel} place=${["spaces", id, channel.id]} back=${to("spaces", id)} space=${id} around=${around} people=${people}
          mayWrite=${may(channel, WRITE)} title=${html`# <${Name}>${channel.name}<//>`} about=${html`<bdi>${channel.topic}</bdi>`} actions=${channelActions(channel, channelsAgain)} />`
        : html`<section class="pane"><${Empty} title=${say("noChannels")} /></section>`}
  </div>`
}

export function Spaces({ at: [id, more, around] }) {
  if (id === "join") return html`<${Invitation} key=${more} code=${more} />`
  if (id === "at") return html`<${Lead} key=${more} channel=${more} message=${around} />`
  return id ? html`<${Space} key=${id} id=${id} at=${more} around=${around} />` : html`<${All} />`
}
