/* GET /docs: all calls of the API, from /openapi.json. This page is in English alone, as the description is. */
import { html, render, useEffect, useRef, useState } from "../preact.js"
import { resume, user } from "../net/api.js"
import { Call, Method, Prose } from "./docs_call.js"
import { errorsOf, groupsOf } from "./docs_shape.js"
import { Dialogs } from "../ui/dialog.js"
import { Bell, Icon } from "../ui/icons.js"
import { go, route, to } from "../ui/route.js"

function Search({ text, write, first }) {
  const field = useRef()
  useEffect(() => {
    const key = event => {
      if (event.key !== "/" || event.target.closest("input, textarea, select")) return
      event.preventDefault()
      field.current.focus()
    }
    addEventListener("keydown", key)
    return () => removeEventListener("keydown", key)
  }, [])
  const open = event => {
    event.preventDefault()
    if (first) go(first.id)
  }
  return html`<form role="search" onSubmit=${open}><input ref=${field} type="search" value=${text} onInput=${event => write(event.target.value)}
    aria-label="Search endpoints" placeholder="Search  /" autocomplete="off" spellcheck=${false} /></form>`
}

function Calls({ groups, at }) {
  const [text, setText] = useState(""), words = text.toLowerCase().split(/\s+/).filter(Boolean)
  const found = groups.map(([name, calls]) => [name, calls.filter(call => words.every(word => call.words.includes(word)))]).filter(([, calls]) => calls.length > 0)
  return html`<aside aria-label="All endpoints"><header><a class="brand" href="/"><${Bell} />belfry</a></header>
    <${Search} text=${text} write=${setText} first=${found[0]?.[1][0]} />
    <p role="status" class="hint">${found.length === 0 ? "No matching endpoints." : ""}</p>
    <p class="choices"><a href=${to("begin")} aria-current=${at === "begin" ? "page" : null}>Getting started</a>
      <a href=${to("errors")} aria-current=${at === "errors" ? "page" : null}>Error codes</a></p>
    ${found.map(([name, calls]) => html`<details key=${name + (words.length > 0)} open=${words.length > 0 || calls.some(call => call.id === at)}>
      <summary>${name} <small>${calls.length}</small></summary>
      <ul class="choices">${calls.map(call => html`<li key=${call.id}><a href=${to(call.id)} aria-current=${call.id === at ? "page" : null}>
        <span>${call.summary}<small><${Method} method=${call.method} /> ${call.path.replace("/v1", "")}</small></span></a></li>`)}</ul></details>`)}
  </aside>`
}

function Begin({ calls, api }) {
  const me = user.use()
  return html`<div class="column"><h1>The API</h1>
    <p>These ${calls.length} endpoints cover everything that belfry does; the console uses them too. Every node serves all of them.</p>
    <p>Most endpoints require a session. <a href=${to("signUp")}>Sign up</a> or <a href=${to("logIn")}>sign in</a>, keep the <code>access_token</code> from the response,
      and send it as <code>Authorization: Bearer TOKEN</code>.</p>
    ${api.info.description.split("\n\n").slice(1).map(text => html`<p><${Prose} text=${text} /></p>`)}
    <p>Each endpoint has a form that sends a request from here, with curl and JavaScript examples.
      ${me ? html` You are signed in as <bdi>${me.username}</bdi>: requests are sent as this user.` : html` <a href="/">Sign in to the console</a>, and the forms use your session.`}</p>
    <p class="buttons"><a class="button" href=${to("createReminder")}>Try a request</a> <a class="button second" href="/start">Quick start in the shell</a>
      <a class="button second" href="/openapi.json">OpenAPI specification</a></p></div>`
}

function ErrorCodes({ api }) {
  const list = isGeneral => html`<ul class="fields">${errorsOf(api).filter(error => error.isGeneral === isGeneral).map(({ code, status, detail, retryable }) => html`
    <li key=${code}><b>${status}</b> <code>${code}</code> ${retryable && html`<strong>retryable</strong>`}<p>${detail}</p></li>`)}</ul>`
  return html`<div class="column"><h1>Error codes</h1>
    <p>An error is a problem document: match on its <code>code</code>. See <a href=${to("begin")}>Getting started</a>.</p>
    <h2>General errors</h2><p>Any request can get these.</p>${list(true)}
    <h2>Errors of some endpoints</h2><p>Each endpoint lists its own.</p>${list(false)}</div>`
}

function Page() {
  const [{ api, groups }, setLoaded] = useState({}), [problem, setProblem] = useState(false), [at] = route.use(), box = useRef()
  const load = () => fetch("/openapi.json", { signal: AbortSignal.timeout(60000) }).then(answer => answer.json()).then(api => setLoaded({ api, groups: groupsOf(api) }), () => setProblem(true))
  useEffect(() => {
    const look = () => document.hidden || user.get() || resume().catch(() => {}) // somebody may have signed in in another tab
    load()
    look()
    document.addEventListener("visibilitychange", look)
  }, [])
  const calls = groups?.flatMap(([, list]) => list), call = calls?.find(one => one.id === at)
  useEffect(() => {
    document.title = (call ? call.summary : "The API") + " · belfry"
    if (at) box.current?.focus()
  }, [call, at])
  if (problem) return html`<main class="door"><p>The API description failed to load.</p><p><a href="/docs">Try again</a></p></main>`
  return groups && html`<div class=${"panes api" + (at ? " chosen" : "")}>
    <a class="skip" href="#main" onClick=${event => { event.preventDefault(); box.current.focus() }}>Skip to the content</a>
    <${Calls} groups=${groups} at=${at ?? "begin"} />
    <main id="main" class="pane" tabindex="-1" ref=${box}>
      <a class="back button quiet" href="#/" aria-label="All endpoints"><${Icon} name="back" /></a>
      ${call ? html`<${Call} key=${call.id} call=${call} />` : html`<${at === "errors" ? ErrorCodes : Begin} calls=${calls} api=${api} />`}</main>
  </div>`
}

render(html`<${Page} /><${Dialogs} />`, document.querySelector("#page"))
