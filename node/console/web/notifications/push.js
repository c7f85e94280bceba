/* This browser's service worker and Web Push subscription. It is loaded only where notifications are allowed. */
import { call, hasSession, owner, user } from "../net/api.js"
import { store } from "../ui/store.js"
import { language } from "../words.js"

/** In localStorage: the account that the browser's subscription and notifications belong to. */
const OWNER = "belfry.push.owner"

/** What belfry knows of this browser's subscription. null: there is none; false: subscribing has failed. */
export const subscription = store(null)

const SCRIPT = "/sw.js?lang=" + language
const policy = window.trustedTypes?.createPolicy("service-worker", { createScriptURL: () => SCRIPT })
let registering = null

/** The registration, once its worker is active. */
export function worker() {
  registering ??= navigator.serviceWorker.register(policy?.createScriptURL("") ?? SCRIPT)
    .then(() => navigator.serviceWorker.ready, problem => {
      registering = null
      throw problem
    })
  return registering
}

const base64url = bytes => btoa(String.fromCharCode(...new Uint8Array(bytes)))
  .replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")

async function subscribe() {
  const [{ pushManager }, { public_key }] = await Promise.all([worker(), call("GET", "/push/key")])
  let own = await pushManager.getSubscription()
  if (own && base64url(own.options.applicationServerKey) !== public_key) own = await own.unsubscribe().then(() => null)
  own ??= await pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: public_key })
  const { endpoint, keys } = own.toJSON()
  subscription.set(await call("POST", "/push/subscriptions", { endpoint, keys }))
}

/** The next user of this browser must not read them. */
async function closeNotifications() {
  const registration = await navigator.serviceWorker.getRegistration()
  for (const shown of await registration?.getNotifications() ?? []) shown.close()
}

async function unsubscribe() {
  const registration = await navigator.serviceWorker.getRegistration()
  subscription.set(null)
  await closeNotifications()
  await (await registration?.pushManager?.getSubscription())?.unsubscribe()
}

async function reconcile(wanted) {
  const account = user.get()?.id ?? "", known = subscription.get()
  if (!account && hasSession()) return // it is not known yet who is signed in
  // A session has ended without a sign-out. If it has merely expired, the server goes on pushing reminders.
  if (!account && owner()?.id === localStorage.getItem(OWNER)) return closeNotifications()
  const isOwn = account === localStorage.getItem(OWNER)
  if (!isOwn || wanted === false) await unsubscribe()
  localStorage.setItem(OWNER, account)
  if (account && wanted) await subscribe()
  else if (isOwn && known && wanted === false) await call("DELETE", "/push/subscriptions/" + known.id)
}

let last = Promise.resolve()

/** Ends a subscription of another account. wanted: true subscribes for whoever is signed in, false ends theirs, null
 * leaves it. Calls run one after the other. Returns whether push is wanted but fails. */
export const sync = wanted => last = last.then(() => reconcile(wanted)).catch(() => subscription.set(false))
  .then(() => Boolean(wanted && (subscription.get() === false || subscription.get()?.failure)))
