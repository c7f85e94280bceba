/* The operators' side: the cluster, its queues, accounts and logs. Administrators alone load it, where operators may work:
 * with --admin-listen that is one address. */
import "./operate_words.js"
import { html, useEffect } from "../preact.js"
import { call } from "../net/api.js"
import { ignoreSecondClick } from "../ui/dialog.js"
import { dress } from "../ui/later.js"
import { Accounts } from "./operate_accounts.js"
import { Cluster } from "./operate_cluster.js"
import { Drill } from "./operate_drill.js"
import { Communities, Invitations } from "./operate_lists.js"
import { Load } from "./operate_load.js"
import { Logs } from "./operate_logs.js"
import { Queues } from "./operate_queues.js"
import { NodeSettings } from "./operate_settings.js"
import { to } from "../ui/route.js"
import { store } from "../ui/store.js"
import { say } from "../words.js"

/* [second part of the address, name, view] */
const VIEWS = [
  [undefined, "cluster", Cluster],
  ["queues", "queues", Queues],
  ["load", "load", Load],
  ["logs", "logs", Logs],
  ["accounts", "accounts", Accounts],
  ["invitations", "signupInvitations", Invitations],
  ["communities", "spaces", Communities],
  ["settings", "settings", NodeSettings],
  ["drill", "drill", Drill],
]
const LOOK_MS = 15000

/** What is wrong, in a sentence; undefined: nothing. */
const trouble = store(undefined)

const look = () => call("GET", "/cluster").then(({ advice }) => trouble.set(advice))

/** Stands beside the place's name while something is wrong. */
function Alarm() {
  useEffect(() => {
    const timer = setInterval(() => document.hidden || look().catch(() => {}), LOOK_MS)
    return () => clearInterval(timer)
  }, [])
  return trouble.use() && html`<b class="count alarm" role="img" title=${trouble.get()} aria-label=${say("needsYou")}>!</b>`
}

function Operate({ at: [view, ...rest] }) {
  const [known, , View] = VIEWS.find(([part]) => part === view) ?? VIEWS[0]
  return html`<div class="column operators" onClickCapture=${ignoreSecondClick}><h1 class="hidden">${say("operate")}</h1>
    <div class="row tabs" role="navigation" aria-label=${say("operate")}>${VIEWS.map(([part, title]) => html`
      <a key=${title} href=${part ? to("operate", part) : to("operate")} aria-current=${part === known ? "page" : null}>${say(title)}</a>`)}</div>
    <${View} at=${rest} /></div>`
}

const dressed = dress("operate.css")

/** The place in the navigation, as inside.js has them; null: operators do not work at this address. */
export async function place() {
  try {
    await look()
  } catch (problem) {
    if (problem.status === 404) return null
  }
  await dressed
  return ["operate", "pulse", "operate", Operate, undefined, Alarm]
}
