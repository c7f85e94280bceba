/* What asks for the user's attention: reminders that ring, and the system's notifications. The service worker (sw.js)
 * shows those, whether a page or Web Push brings them. The subscription (push.js) and the list of ringing reminders
 * (ringing.js) are loaded when they are needed. */
import { html } from "../preact.js"
import { call, reached, user } from "../net/api.js"
import { dueInWords, dueOf } from "../ui/dates.js"
import { listen } from "../net/live.js"
import { interject, tell } from "../ui/parts.js"
import { store } from "../ui/store.js"
import { say } from "../words.js"

// ---- notifications ----

/** null: this browser has none here. It wants a secure page, and on iOS an installed app. */
export const permission = () =>
  "Notification" in window && "serviceWorker" in navigator ? Notification.permission : null

/** Whether the user has turned notifications on in this browser. null: they have not chosen. */
export const choice = store(null)
const choiceKey = () => "belfry.notifications." + user.get()?.id

const pushFails = store(false)
const syncPush = wanted =>
  permission() === "granted" && import("./push.js").then(({ sync }) => sync(wanted).then(pushFails.set), () => {})

let account
function followUser() {
  if (account === (user.get()?.id ?? "") && account) return
  account = user.get()?.id ?? ""
  choice.set(JSON.parse(localStorage.getItem(choiceKey())))
  syncPush(choice.get())
}
followUser()
user.hear(followUser)
addEventListener("storage", event => event.key === choiceKey() && choice.set(JSON.parse(event.newValue)))
navigator.serviceWorker?.addEventListener("message", ({ data }) => { location.hash = data.address })

/** Call it from a click: browsers ask for the permission only then. */
export async function choose(wanted) {
  const isOn = wanted && await Notification.requestPermission() === "granted"
  if (isOn === wanted) localStorage.setItem(choiceKey(), isOn)
  choice.set(isOn === wanted ? isOn : choice.get())
  await syncPush(isOn)
}

/** Offers notifications to a user who has not chosen yet. `otherwise` is shown where push cannot work. */
export function Offer({ text, otherwise }) {
  const chosen = choice.use(), fails = pushFails.use()
  if (chosen === false) return null
  if (fails || permission() !== "granted" && (chosen || permission() !== "default")) {
    return otherwise && html`<p class="hint"><a href="#/me/notifications">${otherwise}</a></p>`
  }
  if (chosen) return null
  return html`<p class="offer">${text}
    <button type="button" class="second" onClick=${() => choose(true)}>${say("allow")}</button></p>`
}

/** The account's do-not-disturb setting. `enabled` includes its daily hours, and `isPaused` does not. */
export const quiet = store({})
const QUIET_CHECK_MS = 3000
let quietEnds = 0

/** No event announces the end, and timers stand still while the computer sleeps. So this watches the date, and from
 * then on asks until the cluster agrees. */
function setQuiet(setting) {
  clearInterval(quietEnds)
  quiet.set({ ...setting, isPaused: setting.enabled, enabled: setting.enabled || setting.daily_active })
  const ends = [setting.until, setting.daily_changes_at].filter(Boolean).map(Date.parse)
  if (ends.length > 0) quietEnds = setInterval(() => Math.min(...ends) <= Date.now() && loadQuiet(), QUIET_CHECK_MS)
}
export const loadQuiet = () => call("GET", "/users/me/do-not-disturb").then(setQuiet, () => {})
const isSilenced = type => quiet.get().enabled && !(type?.startsWith("reminder") && quiet.get().allow_reminders)

function show(note) {
  if (isSilenced(note.type) || document.hasFocus() || permission() !== "granted" || choice.get() === false) return
  const body = [...note.body.slice(0, 400)].slice(0, 200).join("")
  import("./push.js").then(({ worker }) => worker())
    .then(({ active }) => active.postMessage({ ...note, body }), () => {})
}

/** Shows a notification, unless the user looks at the page. A later one with the same tag takes its place, silently if
 * it has the same id: so a message that other tabs and Web Push bring too sounds once. address: where a click leads. */
export const notify = (title, body, tag, address, id) => show({ title, body, tag, address, id })

/** Closes the notification with this tag. */
export async function unnotify(tag) {
  const registration = permission() === "granted" ? await navigator.serviceWorker.getRegistration() : null
  for (const shown of await registration?.getNotifications({ tag }) ?? []) shown.close()
}

// ---- reminders ----

/** The reminders that have fired, and are not done, snoozed or dismissed yet, by id. */
export const ringing = store(new Map())
const RINGING_PAGE = 100
/** Whether more ring than `ringing` has. */
export const isCut = store(false)

const ENDS = ["reminder.deleted", "reminder.unassigned", "reminder.dismissed"]

function apply(map, event, reminder) {
  const before = map.get(reminder.id)
  const ends = ENDS.includes(event) || reminder.completed || reminder.snoozed_until ||
    reminder.due_at !== before?.due_at
  if (event === "reminder.fired" || (before && !ends)) map.set(reminder.id, reminder)
  else map.delete(reminder.id)
}

export function replace(map) {
  for (const id of ringing.get().keys()) if (!map.has(id)) unnotify(id)
  ringing.set(map)
}

const titles = () => [...ringing.get().values()].map(one => "🔔 " + one.title).join(" ")
const view = () => import("./ringing.js").catch(() => tell(titles() || say("unloaded")))

export function announce({ id, title, content, due_at }) {
  view().then(module => document.hasFocus() && !isSilenced("reminder") && module?.chime())
  show({ type: "reminder", id, title, body: content, due_at, tag: id, address: "#/reminders" })
}

export function announceUpcoming(reminder) {
  const { id, title, due_at } = reminder
  const type = "reminder_upcoming", body = say("dueSoon", { when: dueInWords(dueOf({ due_at })) })
  if (!isSilenced(type)) {
    view().then(module => module ? module.showUpcoming(reminder) : interject(`${title} · ${body}`))
  }
  show({ type, id, title, body, due_at, tag: id, address: "#/reminders" })
}

/** Keeps `ringing` up to date and on the screen, until the function that it returns is called. */
export function ring() {
  let meanwhile = null // the events since the list was asked for
  const load = async () => {
    const events = meanwhile = []
    const page = await call("GET", "/reminders?scope=ringing&limit=" + RINGING_PAGE).catch(() => null)
    if (meanwhile !== events) return
    meanwhile = null
    if (!page) return
    const map = new Map(page.items.reverse().map(one => [one.id, one]))
    for (const [event, reminder] of events) apply(map, event, reminder)
    isCut.set(Boolean(page.next_cursor))
    replace(map)
    if (map.size > 0) view()
  }
  const stop = listen("events", (event, reminder) => {
    if (event === "do_not_disturb.changed") loadQuiet() // a replayed event may be out of date
    if (event === "stream.gap") return Promise.all([load(), loadQuiet()])
    if (event === "reminder.upcoming") return announceUpcoming(reminder)
    if (event === "list.changed" && !reminder.reminder && ringing.get().size > 0) load() // the user may have left it
    if (!event.startsWith("reminder.")) return
    const map = new Map(ringing.get())
    meanwhile?.push([event, reminder])
    apply(map, event, reminder)
    replace(map)
    if (isCut.get() && map.size < RINGING_PAGE / 2 && !meanwhile) load()
    if (event === "reminder.fired") announce(reminder)
  })
  // After the first response or failure, so that it does not delay the first view.
  let stopWaiting
  const offline = Promise.race([load(), new Promise(done => { stopWaiting = reached.get() ? reached.hear(done) : done() })])
    .then(() => import("./ring_offline.js")).then(module => user.get() && module.ringOffline(load), () => {})
  return () => {
    stop()
    stopWaiting?.()
    offline.then(end => end?.())
    meanwhile = null
    setQuiet({})
    ringing.set(new Map())
  }
}
