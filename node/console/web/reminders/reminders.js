import { html, useEffect, useLayoutEffect, useRef, useState } from "../preact.js"
import { call, reached, user } from "../net/api.js"
import { dueInWords, dueOf, isOverdue, later, midnight, timeInWords, zone } from "../ui/dates.js"
import { Icon } from "../ui/icons.js"
import { later as onDemand } from "../ui/later.js"
import { listen } from "../net/live.js"
import { onSent } from "../offline/outbox.js"
import { Empty, Menu, Waiting, complain, tell } from "../ui/parts.js"
import { QuickEntry, When } from "./quick_entry.js"
import { Links, contains, isOnlyMessageLink, marked } from "./reminder_text.js"
import { changeReminder, deleteReminder, finishReminder, keyOf, snoozeReminder, undoFinish, useWithUnsent } from "./reminder_writes.js"
import { Offer } from "../notifications/ring.js"
import { store } from "../ui/store.js"
import { say } from "../words.js"

const Editor = onDemand(() => import("./reminder_editor.js"))
const SNOOZES = [
  ["in10Minutes", now => new Date(now.getTime() + 600000)],
  ["in1Hour", now => new Date(now.getTime() + 3600000)],
  ["tomorrowMorning", now => new Date(midnight(later(now, 1)).setHours(9))],
  ["inAWeek", now => later(now, 7)],
]
const SEARCH_PAUSE_MS = 250
const GONE = ["reminder.deleted", "reminder.unassigned"]
const byDue = (a, b) => (dueOf(a)?.at ?? Infinity) - (dueOf(b)?.at ?? Infinity) || (a.created_at < b.created_at ? 1 : -1)

/** The ids of reminders that the user has created: created_by is the username of that time. */
const created = new Set()
/** Whether someone else has assigned it. Then the user can only finish, snooze and decline it. */
const isAssigned = one => Boolean(one.assignee) && !one.isNew && one.created_by !== user.get().username && !created.has(one.id)

/** The reminders whose editors are open, as they were then. A change must not move the row: that would close the editor. */
const edited = store([])

/** A new map of these entries, after the changes. */
function changed(entries, changes) {
  const map = new Map(entries)
  changes.forEach(how => how(map))
  return map
}

/** The open reminders, or those that are done, with these words, as they change: [list, more]. */
function useReminders(completed, typed) {
  // Without a node, this page searches the copy.
  const words = reached.use() ? typed : ""
  const [all, setAll] = useState(null), cursors = useRef({})
  const meanwhile = useRef(null) // the changes since the list was asked for: its answer may be older than they are
  const change = how => {
    meanwhile.current?.push(how)
    setAll(now => changed(now, [how]))
  }
  const put = one => change(map => map.set(one.id, one)), drop = id => change(map => map.delete(id))
  const update = one => change(map => contains(one, words) || map.get(one.id)?.title === one.title ? map.set(one.id, one) : map.delete(one.id))
  const page = async scope => {
    const after = cursors.current[scope] ? "&cursor=" + encodeURIComponent(cursors.current[scope]) : ""
    const known = cursors.current, which = (completed && !words ? "" : "&sort=due") + (words && "&q=" + encodeURIComponent(words))
    const { items, next_cursor } = await call("GET", `/reminders?limit=100&scope=${scope}&completed=${completed}${which}${after}`)
    known[scope] = next_cursor
    if (scope === "mine") items.forEach(one => created.add(one.id))
    return items
  }
  const load = () => {
    cursors.current = {}
    const changes = meanwhile.current = []
    return Promise.all(["mine", "assigned"].map(page))
      .then(lists => meanwhile.current === changes && setAll(changed(lists.flat().map(one => [one.id, one]), changes)), complain)
      .finally(() => { if (meanwhile.current === changes) meanwhile.current = null })
  }
  const next = Object.keys(cursors.current).filter(scope => cursors.current[scope])
  const more = next.length > 0 && (() => Promise.all(next.map(page)).then(lists => lists.flat().forEach(put), complain))
  useEffect(() => {
    load()
    let asked = 0
    const hear = (event, one) => {
      clearTimeout(event === "stream.gap" && asked)
      if (event === "stream.gap") asked = setTimeout(load, 50) // both streams may say so
      else if (event.startsWith("reminder.")) GONE.includes(event) || one.completed !== completed ? drop(one.id) : update(one)
    }
    const sent = (entry, one) => entry.kind === "reminder" && (one ? hear("reminder.changed", one) : entry.expected.isGone && drop(entry.reminder))
    const stops = [listen("events", hear), listen("reminders/new", hear), onSent(sent)]
    return () => {
      clearTimeout(asked)
      stops.forEach(stop => stop())
    }
  }, [words])
  const found = useWithUnsent(all).filter(one => words && !one.isNew || contains(one, typed))
  const shown = [...new Map([...found, ...edited.use()].map(one => [keyOf(one), one])).values()].filter(one => one.completed === completed)
  return [(all || shown.length > 0) && shown, more]
}

/** Runs an action. It fails only if the outbox is full. */
const attempt = act => () => {
  try {
    act()
  } catch (problem) {
    complain(problem)
  }
}

function finish(reminder) {
  const entry = finishReminder(reminder)
  const stop = onSent(({ id }, now) => {
    if (id !== entry.id || !now) return
    reminder = now
    if (!now.completed && now.due_at) tell(say("doneNext", { when: dueInWords(dueOf(now)) }), undo)
  })
  const undo = attempt(() => {
    stop()
    undoFinish(reminder)
  })
  tell(say("done"), undo, stop)
}

function decline(reminder) {
  changeReminder(reminder, "POST", "/decline", undefined, { isGone: true })
  tell(say("declinedReminder"))
}

const putOff = (reminder, until) => reminder.due_at
  ? snoozeReminder(reminder, { until })
  : changeReminder(reminder, "PATCH", "", { due_at: until, time_zone: zone })

function Summary({ reminder, words, assigned }) {
  const { title, content, assignee, created_by, isUnsent } = reminder
  return html`<span class="title" dir="auto">${marked(title, words)}</span>
    ${content && !isOnlyMessageLink(content) && html`<span class="note" dir="auto">${marked(content, words)}</span>`}
    <span class="when"><${When} reminder=${reminder} />
      ${assignee && html`<span><${Icon} name="person" />${say(assigned ? "assignedBy" : "assignedTo")} <bdi>${assigned ? created_by : assignee}</bdi></span>`}
      ${reminder.status === "doing" && html`<span>${say("reminderStatus_doing")}</span>`}
      ${isUnsent && html`<span class="not-saved">${say("notSavedYet")}</span>`}</span>`
}

function Reminder({ reminder, words }) {
  const [editing, setEditing] = useState(false), assigned = isAssigned(reminder)
  const summary = html`<${Summary} reminder=${reminder} words=${words} assigned=${assigned} />`
  useLayoutEffect(() => {
    if (!editing || assigned) return
    edited.set([...edited.get(), reminder])
    return () => edited.set(edited.get().filter(one => one !== reminder))
  }, [editing])
  if (editing && !assigned) return html`<li class="editing"><${Editor} reminder=${reminder} close=${() => setEditing(false)} /></li>`
  const puts = SNOOZES.map(([name, when]) => {
    const until = when(new Date())
    return [name === "in10Minutes" || name === "in1Hour" ? say(name) : say(name) + " " + timeInWords(until),
      attempt(() => putOff(reminder, when(new Date()).toISOString()))]
  })
  const tick = () => reminder.completed ? changeReminder(reminder, "PATCH", "", { completed: false }) : finish(reminder)
  return html`<li>
    <button type="button" class="tick" role="checkbox" aria-checked=${String(reminder.completed)} aria-label=${say("finish", { title: reminder.title })}
      onClick=${attempt(tick)}><${Icon} name="check" /></button>
    <div class="summary"><button type="button" class=${reminder.isNew ? "new-reminder" : "what"} aria-expanded=${assigned ? String(editing) : null} onClick=${() => setEditing(!editing)}>
      ${summary}</button><${Links} note=${reminder.content} /></div>
    ${assigned && html`<button type="button" name="decline" class="second" onClick=${attempt(() => decline(reminder))}>${say("declineReminder")}</button>`}
    ${!reminder.completed && (reminder.due_at || !assigned) && html`<${Menu} label=${say("putOff")} icon="clock" actions=${puts} />`}
    ${!assigned && html`<${Menu} label=${say("more")} icon="more" actions=${[[say("edit"), () => setEditing(true)], [say("delete"), () => deleteReminder(reminder)]]} />`}
  </li>`
}

/** [name, reminders], in the order in which they are due. */
function groups(reminders) {
  const tomorrow = midnight(later(new Date(), 1)), inAWeek = midnight(later(new Date(), 7)), found = new Map()
  for (const name of ["overdue", "today", "thisWeek", "later", "noDate"]) found.set(name, [])
  for (const one of [...reminders].sort(byDue)) {
    const due = dueOf(one)
    const name = !due ? "noDate" : isOverdue(due) ? "overdue" : due.at < tomorrow ? "today" : due.at < inAWeek ? "thisWeek" : "later"
    found.get(name).push(one)
  }
  return [...found].filter(([, list]) => list.length > 0)
}

/** Once a minute what was due today may be overdue. */
function useMinutes() {
  const [, again] = useState()
  useEffect(() => {
    const timer = setInterval(() => again({}), 60000)
    return () => clearInterval(timer)
  }, [])
}

function Done({ words }) {
  const [all, more] = useReminders(true, words)
  if (!all) return html`<${Waiting} />`
  return html`<ul class="reminders done">${all.map(one => html`<${Reminder} key=${keyOf(one)} reminder=${one} words=${words} />`)}</ul>
    ${all.length === 0 && html`<p class="hint">${say(words ? "nothingFound" : "nothingDone")}</p>`}
    ${more && html`<button type="button" class="second" onClick=${more}>${say("showMore")}</button>`}`
}

export function Reminders() {
  const [words, setWords] = useState(""), typing = useRef(0), [showDone, setShowDone] = useState(false)
  const [list, more] = useReminders(false, words)
  const search = ({ target }) => {
    clearTimeout(typing.current)
    typing.current = setTimeout(() => setWords(target.value.trim()), SEARCH_PAUSE_MS)
  }
  useMinutes()
  return html`<div class="column">
    <div class="heading" role="search"><h1>${say("reminders")}</h1>
      <input type="search" aria-label=${say("searchReminders")} placeholder=${say("search")} maxlength="100" onInput=${search} /></div>
    <${QuickEntry} />
    ${!list ? html`<${Waiting} />` : list.length === 0 && (words ? html`<${Empty} title=${say("nothingFound")} />`
      : html`<${Empty} title=${say("noReminders")}><p>${say("noRemindersNext")}</p><//>`)}
    ${list && groups(list).map(([name, members]) => html`<section key=${name} aria-labelledby=${"group-" + name}>
      <h2 id=${"group-" + name} class=${name}>${say(name)}</h2>
      <ul class="reminders">${members.map(one => html`<${Reminder} key=${keyOf(one)} reminder=${one} words=${words} />`)}</ul>
    </section>`)}
    ${more && html`<button type="button" class="second" onClick=${more}>${say("showMore")}</button>`}
    ${list && list.some(one => one.due_at) && html`<${Offer} text=${say("mayRing")} otherwise=${say("cannotPush")} />`}
    <p><button type="button" class="quiet wide" aria-expanded=${String(showDone)} onClick=${() => setShowDone(!showDone)}>
      ${say(showDone ? "hideDone" : "showDone")}</button></p>
    ${showDone && html`<${Done} words=${words} />`}
  </div>`
}
