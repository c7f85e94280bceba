/* Posts: those of the people whom the user follows, everybody's, and one person's. */
import { html, useEffect, useRef, useState } from "../preact.js"
import { reloadChats } from "./account_events.js"
import { backOff, call, isTransient, user } from "../net/api.js"
import { draftOf, saveDraft } from "../offline/drafts.js"
import { later } from "../ui/later.js"
import { listen } from "../net/live.js"
import { Message } from "./message.js"
import { onSent } from "../offline/outbox.js"
import { Empty, Face, Field, Menu, Name, Waiting, complain, tell, useOptions } from "../ui/parts.js"
import { readPages, useRefresh } from "../ui/paged_list.js"
import { go, to } from "../ui/route.js"
import { sendMessage, useWaiting, withdraw } from "./sending.js"
import { explain, say } from "../words.js"

const RETRY_MS = 1000
const WALLS = 99 // an event stream tells of a hundred channels

/** Walls of which the user wants to hear at once: the own one and those of whom he follows. */
async function walls() {
  const { items } = await call("GET", `/users/${encodeURIComponent(user.get().username)}/following?limit=${WALLS}`)
  return [user.get().id, ...items.map(one => one.id)]
}

/** The posts of a path, newest first: {posts, more, put, drop, problem}. */
function usePosts(path, follows) {
  const [state, setState] = useState({ posts: null, cursor: null }), isLive = useRef(false)
  const change = how => setState(now => ({ ...now, posts: how(now.posts ?? []) }))
  const drop = id => change(posts => posts.filter(post => post.id !== id))
  const put = post => change(posts => posts.some(one => one.id === post.id)
    ? posts.map(one => one.id === post.id ? post : one)
    : [post, ...posts].sort((a, b) => a.created_at < b.created_at ? 1 : -1))
  useEffect(() => {
    let stop = () => {}, left = false
    const load = async () => {
      const { items, next_cursor, position } = await call("GET", path)
      if (left) return
      setState({ posts: items, cursor: next_cursor })
      const channels = follows ? await walls() : []
      if (left || !channels.length) return
      isLive.current = channels.length <= WALLS
      stop()
      stop = listen(`events?channels=${channels}&cursor=${encodeURIComponent(position)}`, (event, post) => {
        if (event === "stream.gap") load().catch(complain)
        else if (event === "message.deleted") drop(post.id)
        else if (event.startsWith("message.") && channels.includes(post.channel)) put(post)
      })
    }
    const begin = () => left || load().catch(problem => isTransient(problem) ? backOff(problem, RETRY_MS).then(begin) : setState({ posts: null, problem }))
    begin()
    return () => {
      left = true
      stop()
    }
  }, [path])
  useRefresh(async () => { // no stream covers all of these posts
    if (isLive.current || !state.posts) return
    const { items, next_cursor } = await readPages(path, state.pages ?? 1)
    setState(now => now === state ? { ...now, posts: items, cursor: next_cursor } : now)
  })
  const more = state.cursor && (async () => {
    const { items, next_cursor } = await call("GET", path + (path.includes("?") ? "&" : "?") + "cursor=" + encodeURIComponent(state.cursor))
    setState(now => ({ posts: [...now.posts, ...items], cursor: next_cursor, pages: (now.pages ?? 1) + 1 }))
  })
  return { ...state, more, put, drop }
}

function Posts({ path, follows, writes, empty }) {
  const { posts, more, put, drop, problem } = usePosts(path, follows)
  if (problem) return html`<${Empty} title=${explain(problem)} />`
  return html`${writes && html`<${Write} posts=${posts} put=${put} />`}
    ${!posts ? html`<${Waiting} />` : posts.length === 0 ? !more && empty : html`
      <ol class="posts">${posts.map(post => html`<li key=${post.id}><${Message} message=${post} first=${true} tools=${{ put, drop }} /></li>`)}</ol>`}
    ${more && html`<button type="button" class="second" onClick=${() => more().catch(complain)}>${say("showMore")}</button>`}`
}

function Write({ posts, put }) {
  const wall = user.get().id, [text, setText] = useState(() => draftOf(wall))
  const waiting = useWaiting(wall).filter(({ nonce }) => !posts?.some(post => post.author_id === wall && post.nonce === nonce))
  useEffect(() => onSent((entry, post) => entry.lane === wall && !post.deleted && put(post)), [])
  const write = next => {
    setText(next)
    saveDraft(wall, next)
  }
  const audience = say(useOptions().private ? "readByUsers" : "readByAll")
  const rewrite = entry => {
    write([entry.label, text].filter(Boolean).join("\n"))
    withdraw(entry)
  }
  const submit = event => {
    event.preventDefault()
    try {
      if (text.trim()) sendMessage(wall, text)
      write("")
    } catch (problem) {
      complain(problem)
    }
  }
  return html`<form class="post" onSubmit=${submit}>
    <${Field} as="textarea" name="text" rows="2" dir="auto" label=${say("whatIsNew")} hint=${audience} value=${text} onInput=${event => write(event.target.value)} />
    <button>${say("publish")}</button>
  </form>
  ${waiting.length > 0 && html`<ol class="posts">${waiting.reverse().map(post => html`<li key=${post.nonce}><${Message} message=${post} first=${true} tools=${{ rewrite }} /></li>`)}</ol>`}`
}

const Banner = later(() => import("../account/banner.js"))

function Person({ name }) {
  const path = "/users/" + encodeURIComponent(name), isMe = name === user.get().username
  const [about, setAbout] = useState(null), [problem, setProblem] = useState(null)
  const load = () => Promise.all([call("GET", path), call("GET", path + "/follow")])
    .then(([profile, relation]) => setAbout({ ...profile, ...relation }), setProblem)
  useEffect(() => { load() }, [name])
  const follow = () => call(about.followed ? "DELETE" : "PUT", path + "/follow").then(load, complain)
  const talk = () => call("POST", "/direct", { usernames: [name] }).then(made => go("talks", made.id), complain)
  const setBlock = method => call(method, path + "/block").then(() => { reloadChats() })
  const block = () => setBlock("PUT").then(() => tell(say("blocked", { name }), () => setBlock("DELETE").then(load, complain)), complain).then(load)
  if (problem) return html`<${Empty} title=${problem.status === 404 ? say("noSuchUser") : explain(problem)} />`
  if (!about) return html`<${Waiting} />`
  return html`<${Banner} id=${about.id} /><header class="person"><${Face} name=${about.username} id=${about.id} />
      <div><h1><${Name}>${about.username}<//>${about.bot && html`<span class="bot">${say("bot")}</span>`}</h1>
        <p><bdi>${[about.first_name, about.last_name].filter(Boolean).join(" ")}</bdi></p>
        ${about.status && html`<p><i><bdi>${about.status}</bdi></i></p>`}
        <p class="hint">${say("follows", { n: about.following })} · ${say("followers", { n: about.followers })}${about.follows_you ? " · " + say("followsYou") : ""}</p></div>
      ${!isMe && html`<p class="buttons"><button type="button" class=${about.followed ? "second" : ""} onClick=${follow}>${say(about.followed ? "unfollow" : "follow")}</button>
        <button type="button" class="second" onClick=${talk}>${say("talk")}</button>
        <${Menu} label=${say("more")} icon="more" actions=${[[say("block"), block]]} /></p>`}</header>
    ${about.biography && html`<p class="biography" dir="auto">${about.biography}</p>`}
    <${Posts} key=${name} path=${path + "/posts"} empty=${html`<${Empty} title=${say("noPosts")} />`} />`
}

function Find() {
  const find = event => {
    event.preventDefault()
    const name = event.target.elements.name.value.trim().replace(/^@/, "")
    if (name) go("home", name)
  }
  return html`<form class="find" role="search" onSubmit=${find}><input name="name" aria-label=${say("findPerson")} placeholder=${say("findPerson")} autocapitalize="none" /></form>`
}

export function Home({ at: [who] }) {
  const everybody = who === "*", nobody = html`<${Empty} title=${say("noPosts")}><p>${say("noPostsNext")}</p><//>`
  return html`<div class="column">${who && !everybody ? html`<${Person} key=${who} name=${who} />` : html`
    <h1>${say("home")}</h1>
    <div class="row tabs"><a href=${to("home")} aria-current=${everybody ? null : "page"}>${say("following")}</a>
      <a href=${to("home", "*")} aria-current=${everybody ? "page" : null}>${say("everybody")}</a><${Find} /></div>
    ${everybody ? html`<${Posts} key="all" path="/timeline/public" empty=${nobody} />`
      : html`<${Posts} key="own" path="/timeline" follows=${true} writes=${true} empty=${nobody} />`}`}</div>`
}
