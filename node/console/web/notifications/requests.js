/* What others ask of the user, such as friend requests: a badge, a toast and a system notification for each. */
import { user } from "../net/api.js"
import { listen } from "../net/live.js"
import { interject } from "../ui/parts.js"
import { readPages } from "../ui/paged_list.js"
import { relationOf } from "../reminders/relation.js"
import { notify, quiet } from "./ring.js"
import { route } from "../ui/route.js"
import { coalesced, requests } from "../chat/unread.js"
import { say } from "../words.js"

/* type: as in Web Push; place: the view that shows them; event: brings one; changes: the events after which `list` is
 * loaded again; text(item): [title, body]; onceSeen: a visit of the view ends it; mayBeOwn(item): the user may have
 * caused it, so it counts only after its event, which the server sends for the actions of others alone. */
const KINDS = [
  { type: "friend_request", place: "talks/friends", event: "friend.asked", changes: /^friend\./,
    list: "/friends?state=asks_you&limit=100", text: one => [say("friendAsks", { name: one.username })] },
  { type: "invitation", place: "spaces", event: "invitation.received", changes: /^invitation\./,
    list: "/invitations?limit=100", text: one => [say("invitedYou", { name: one.by }), one.name] },
  { type: "assignment", place: "reminders", event: "reminder.assigned", changes: /^reminder\.(.*assigned|deleted)/,
    list: "/reminders?scope=assigned&completed=false&limit=100", onceSeen: true,
    text: one => [say("assignedYou"), one.title], mayBeOwn: one => relationOf(one).isAuthor },
]
const PAGES_MAX = 20

function watch({ type, place, event, changes, list, text, onceSeen, mayBeOwn }) {
  const key = `belfry.seen.${type}.${user.get().id}`
  const announced = new Set()
  let ids = null
  const count = () => {
    if (!ids) return
    const isShown = onceSeen && !document.hidden && (route.get()[0] || "reminders") === place
    if (isShown) localStorage.setItem(key, ids)
    if (isShown) announced.clear()
    const seen = localStorage.getItem(key) ?? ""
    requests.set({ ...requests.get(), [place]: ids.filter(id => !seen.includes(id)).length })
  }
  const stopped = new AbortController(), { signal } = stopped
  const load = coalesced(async () => {
    const { items } = await readPages(list, onceSeen ? PAGES_MAX : 1) // a badge ends at "99+"
    ids = signal.aborted ? null : items.filter(one => announced.has(one.id) || !mayBeOwn?.(one)).map(one => one.id)
    count()
  })
  const hear = (name, data) => {
    if (name === event && mayBeOwn?.(data)) announced.add(data.id)
    if (name === "stream.gap" || changes.test(name)) load()
    const [title, body = ""] = name === event && !quiet.get().enabled && text(data) || []
    if (!title) return
    interject(body ? `${title} · ${body}` : title)
    notify(title, body, type + data.id, "#/" + place, data.id)
  }
  for (const name of ["visibilitychange", "storage"]) addEventListener(name, count, { signal })
  return [listen("events", hear), route.hear(count), () => stopped.abort()]
}

/** Runs until the function that it returns is called. */
export function watchRequests() {
  const stops = KINDS.flatMap(watch)
  return () => {
    stops.forEach(stop => stop())
    requests.set({})
  }
}
