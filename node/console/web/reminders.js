import { html, useEffect, useRef, useState } from "./preact.js"
import { call } from "./api.js"
import { dueInWords, dueOf, isOverdue, later, midnight, repeatInWords, timeInWords, zone } from "./dates.js"
import { Icon } from "./icons.js"
import { listen } from "./live.js"
import { Empty, Menu, Waiting, complain, tell } from "./parts.js"
import { understand } from "./quick.js"
import { Editor } from "./reminder_editor.js"
import { Offer } from "./ring.js"
import { say } from "./words.js"

const SNOOZES = [
  ["in10Minutes", now => new Date(now.getTime() + 600000)],
  ["in1Hour", now => new Date(now.getTime() + 3600000)],
  ["tomorrowMorning", now => new Date(midnight(later(now, 1)).getTime() + 9 * 3600000)],
  ["inAWeek", now => later(now, 7)],
]
const DAY_RINGS_MS = 9 * 3600000 // what is due on a day rings so long after midnight (docs/reference/reminders.md)
const GONE = ["reminder.deleted", "reminder.unassigned"]
const byDue = (a, b) => (dueOf(a)?.at ?? Infinity) - (dueOf(b)?.at ?? Infinity) || (a.created_at < b.created_at ? 1 : -1)

/** A new map of these entries, after the changes. */
function changed(entries, changes) {
  const map = new Map(entries)
  changes.forEach(how => how(map))
  return map
}

/** The open reminders, or those that are done, as they change: [by id, put, drop, more]. */
function useReminders(completed) {
  const [all, setAll] = useState(null), cursors = useRef({})
  const meanwhile = useRef(null) // the changes since the list was asked for: its answer may be older than they are
  const change = how => {
    meanwhile.current?.push(how)
    setAll(now => changed(now, [how]))
  }
  const put = one => change(map => map.set(one.id, one)), drop = id => change(map => map.delete(id))
  const page = async scope => {
    const after = cursors.current[scope] ? "&cursor=" + encodeURIComponent(cursors.current[scope]) : ""
    const { items, next_cursor } = await call("GET", `/reminders?limit=100&scope=${scope}&completed=${completed}${after}`)
    cursors.current[scope] = next_cursor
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
      else if (event.startsWith("reminder.")) GONE.includes(event) || one.completed !== completed ? drop(one.id) : put(one)
    }
    const stops = [listen("events", hear), listen("reminders/new", hear)]
    return () => {
      clearTimeout(asked)
      stops.forEach(stop => stop())
    }
  }, [])
  return [all, put, drop, more]
}

/** When a new reminder without a time rings; null: it has one, or that is over. */
function ringsAt(reminder) {
  const { at, allDay } = dueOf(reminder), rings = new Date(at.getTime() + DAY_RINGS_MS)
  return allDay && rings > new Date() ? rings : null
}

function QuickEntry({ put }) {
  const [text, setText] = useState(""), field = useRef()
  const found = understand(text)
  const reminder = found.title ? found : { title: text.trim() } // "tomorrow" alone is a title
  const add = async event => {
    event.preventDefault()
    if (!reminder.title) return field.current.focus()
    setText("")
    try {
      put(await call("POST", "/reminders", { ...reminder, ...(reminder.due_at && { time_zone: zone }) }))
    } catch (problem) {
      setText(text)
      complain(problem)
    }
  }
  useEffect(() => { if (!matchMedia("(pointer: coarse)").matches) field.current.focus() }, []) // on phones the keyboard would hide the list
  return html`<form class="quick" onSubmit=${add}>
    <input ref=${field} value=${text} onInput=${event => setText(event.target.value)} aria-label=${say("newReminder")}
      placeholder=${say("newReminderExample")} maxlength="200" autocomplete="off" enterkeyhint="done" aria-describedby="understood" />
    <button aria-label=${say("add")}><${Icon} name="plus" /></button>
    <p id="understood" class="when" aria-live="polite">${reminder.due_at && html`<${When} reminder=${reminder} />
      ${ringsAt(reminder) && html`<span>${say("ringsAt", { time: timeInWords(ringsAt(reminder)) })}</span>`}`}</p>
  </form>`
}

function When({ reminder }) {
  const due = dueOf(reminder)
  return html`
    ${due && html`<span class=${isOverdue(due) && !reminder.completed ? "overdue" : ""}><${Icon} name="clock" />${dueInWords(due)}</span>`}
    ${reminder.recurrence && html`<span><${Icon} name="repeat" />${repeatInWords(reminder.recurrence)}</span>`}`
}

function useActions(reminder, put, drop) {
  const path = "/reminders/" + reminder.id
  const change = async fields => put(await call("PATCH", path, fields))
  const takeBack = () => change(reminder.recurrence ? { due_at: reminder.due_at, whole_series: true } : { completed: false }).catch(complain)
  return {
    change,
    async finish() {
      drop(reminder.id)
      try {
        const now = await call("PATCH", path, { completed: true })
        if (!now.completed) put(now)
        tell(now.completed ? say("done") : say("doneNext", { when: dueInWords(dueOf(now)) }), takeBack)
      } catch (problem) {
        put(reminder)
        complain(problem)
      }
    },
    async remove() {
      drop(reminder.id)
      try {
        await call("DELETE", path)
        tell(say("deleted"), () => call("POST", "/reminders", reminder).then(put, complain))
      } catch (problem) {
        put(reminder)
        complain(problem)
      }
    },
    async putOff(until) {
      try {
        const fields = { until: until.toISOString() }
        put(await (reminder.due_at ? call("POST", path + "/snooze", fields) : call("PATCH", path, { due_at: fields.until, time_zone: zone })))
      } catch (problem) {
        complain(problem)
      }
    },
  }
}

function Reminder({ reminder, put, drop }) {
  const [editing, setEditing] = useState(false), act = useActions(reminder, put, drop)
  if (editing) {
    const save = async fields => {
      await act.change(fields)
      setEditing(false)
    }
    return html`<li class="editing"><${Editor} reminder=${reminder} save=${save} close=${() => setEditing(false)} /></li>`
  }
  const puts = SNOOZES.map(([name, when]) => {
    const until = when(new Date())
    return [name === "in10Minutes" || name === "in1Hour" ? say(name) : say(name) + " " + timeInWords(until), () => act.putOff(until)]
  })
  return html`<li>
    <button type="button" class="tick" role="checkbox" aria-checked=${String(reminder.completed)} aria-label=${say("finish", { title: reminder.title })}
      onClick=${reminder.completed ? () => act.change({ completed: false }).then(() => drop(reminder.id), complain) : act.finish}><${Icon} name="check" /></button>
    <button type="button" class="what" onClick=${() => setEditing(true)}>
      <span class="title" dir="auto">${reminder.title}</span>
      ${reminder.content && html`<span class="note" dir="auto">${reminder.content}</span>`}
      <span class="when"><${When} reminder=${reminder} /></span>
    </button>
    ${!reminder.completed && html`<${Menu} label=${say("putOff")} icon="clock" actions=${puts} />`}
    <${Menu} label=${say("more")} icon="more" actions=${[[say("edit"), () => setEditing(true)], [say("delete"), act.remove]]} />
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

function Done() {
  const [all, put, drop, more] = useReminders(true)
  if (!all) return html`<${Waiting} />`
  return html`<ul class="reminders done">${[...all.values()].map(one => html`<${Reminder} key=${one.id} reminder=${one} put=${put} drop=${drop} />`)}</ul>
    ${all.size === 0 && html`<p class="hint">${say("nothingDone")}</p>`}
    ${more && html`<button type="button" class="second" onClick=${more}>${say("showMore")}</button>`}`
}

export function Reminders() {
  const [all, put, drop, more] = useReminders(false), [showDone, setShowDone] = useState(false)
  useMinutes()
  const list = all && [...all.values()]
  return html`<div class="column">
    <h1>${say("reminders")}</h1>
    <${QuickEntry} put=${put} />
    ${!list ? html`<${Waiting} />` : list.length === 0 && html`<${Empty} title=${say("noReminders")}><p>${say("noRemindersNext")}</p><//>`}
    ${list && groups(list).map(([name, members]) => html`<section key=${name} aria-labelledby=${"group-" + name}>
      <h2 id=${"group-" + name} class=${name}>${say(name)}</h2>
      <ul class="reminders">${members.map(one => html`<${Reminder} key=${one.id} reminder=${one} put=${put} drop=${drop} />`)}</ul>
    </section>`)}
    ${more && html`<button type="button" class="second" onClick=${more}>${say("showMore")}</button>`}
    ${list?.some(one => one.due_at) && html`<${Offer} text=${say("mayRing")} />`}
    <p><button type="button" class="quiet wide" aria-expanded=${String(showDone)} onClick=${() => setShowDone(!showDone)}>
      ${say(showDone ? "hideDone" : "showDone")}</button></p>
    ${showDone && html`<${Done} />`}
  </div>`
}
