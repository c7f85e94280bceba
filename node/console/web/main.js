/* The door, and what it takes to show it. All that is behind it is loaded once the door is shown, or at once for somebody who has a session. */
import { html, render, useEffect, useState } from "./preact.js"
import { hasSession, resume, user } from "./net/api.js"
import { Door } from "./account/sign_in.js"
import { News, Unloaded, Unreached, Waiting, complain } from "./ui/parts.js"
import { store } from "./ui/store.js"
import { language } from "./words.js"

const PAINT_MS = 100 // so long the browser has for the door alone; nobody gets through it faster

/** The module with the views. undefined: it is on its way; null: it has not come. */
const inside = store(undefined)
function loadInside() {
  document.head.append(document.querySelector("#later").content) // all its modules at once, not one level of imports after the other
  import("./inside.js").then(inside.set, problem => {
    console.error(problem)
    inside.set(null)
  })
}

function Page({ resumed }) {
  const someone = user.use(), views = inside.use(), [ready, setReady] = useState(!resumed)
  useEffect(() => { resumed ? resumed.then(() => setReady(true)) : setTimeout(loadInside, PAINT_MS) }, [])
  useEffect(() => { if (!someone) document.title = "belfry" }, [someone])
  return html`${someone && views ? html`<${views.Inside} key=${someone.id} />` : !someone && ready ? html`<${Door} />`
    : html`<main class="door">${someone && views === null ? html`<${Unloaded} />` : html`<${Waiting} />`}<${Unreached} /></main>`}<${News} />`
}

const resumed = hasSession() && resume().catch(complain)
if (resumed) loadInside()
document.documentElement.lang = language
render(html`<${Page} resumed=${resumed} />`, document.querySelector("#page"))
