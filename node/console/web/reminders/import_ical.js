/* Reads the tasks (VTODO) of an iCalendar file. ical.js parses it line by line, and converts only texts. So each value
 * can go into a note as it was written, and one task's invalid date or rule does not make the file unreadable. */
import ICAL from "../ical.js"
import { readSchedule } from "./import_ical_schedule.js"
import { timeReader } from "./import_ical_times.js"
import { Task, checkCount, excerpt, fileRemarksOf, remindersOf } from "./import_tasks.js"
import { say } from "../words.js"

const TEXTS = ["summary", "description", "location", "comment", "name", "x-wr-calname"]
const { icalendar } = ICAL.design
const DESIGN = { ...icalendar, value: { text: icalendar.value.text }, property: {
  categories: icalendar.property.categories, ...Object.fromEntries(TEXTS.map(name => [name, { defaultType: "text" }])),
} }
const BOOKKEEPING = /^(?:uid|dtstamp|created|last-modified|sequence|class|transp|recurrence-id|x-(?!alt-desc).*)$/
const SCHEDULE = ["rrule", "exdate"], SINGLE = ["summary", "due", "dtstart", "status"]

class Component {
  properties = [] // {name, parameters, value, values, line}
  children = []

  constructor(name) {
    this.name = name
  }

  all(name) {
    return this.properties.filter(one => one.name === name)
  }

  first(name) {
    return this.properties.find(one => one.name === name)
  }

  value(name) {
    return this.first(name)?.value
  }

  get isClosed() {
    const status = this.value("status")
    return status ? /^(?:completed|cancelled)$/i.test(status)
      : Boolean(this.value("completed")) || this.value("percent-complete") === "100"
  }
}

function propertyOf(line) {
  try {
    const [name, parameters, , ...values] = ICAL.parse.property(line, DESIGN)
    return /^[\w.-]+$/.test(name) && { name, parameters, values, value: values[0].trim(), line }
  } catch {
    return null
  }
}

/** All components, at any depth. */
function componentsOf(text) {
  const all = [], open = []
  let n = 1
  for (const folded of text.split(/\n(?![ \t])/)) {
    const line = folded.replace(/\n[ \t]/g, "").trim()
    const [, edge, name] = /^(BEGIN|END):(.+)/.exec(line.toUpperCase()) ?? []
    const property = line && !edge && open.length > 0 && propertyOf(line)
    if (edge === "BEGIN") {
      all.push(new Component(name))
      open.at(-1)?.children.push(all.at(-1))
      open.push(all.at(-1))
    } else if (edge ? open.pop()?.name !== name : line && !property) {
      throw new Error(say("importBadLine", { n, text: excerpt(line) }))
    } else if (property && property.values.some(one => one.trim())) {
      open.at(-1).properties.push(property)
    }
    n += folded.split("\n").length
  }
  if (open.length > 0) throw new Error(say("importCutOff", { name: excerpt(open.at(-1).name) }))
  return all
}

const parentOf = todo => todo.all("related-to").find(one => /^parent$/i.test(one.parameters.reltype ?? "parent"))

const personOf = ({ value, parameters }) => [parameters.cn, value.replace(/^mailto:/i, "")].filter(Boolean).join(", ")

/* How a note says the usual properties that a reminder has no field for. */
const IN_WORDS = new Map(Object.entries({
  "percent-complete": ({ value }) => `Progress: ${value}%`,
  attach: ({ value }) => value,
  attendee: property => "Attendee: " + personOf(property),
  geo: ({ value }) => "Coordinates: " + value.replace(";", ", "),
  organizer: property => "Organizer: " + personOf(property),
}))

function readDetails(task, todo) {
  const used = [...SINGLE.map(name => todo.first(name)), task.parent && parentOf(todo)], notes = []
  for (const property of todo.properties) {
    const { name, value, values, parameters, line } = property
    if (BOOKKEEPING.test(name) || SCHEDULE.includes(name) || used.includes(property)) continue
    if (["priority", "percent-complete"].includes(name) && value === "0") continue
    if (name === "x-alt-desc" && todo.first("description")) continue // the same text as HTML
    if (["description", "comment", "url", "location"].includes(name)) notes.push(value)
    else if (name === "categories") task.labels = task.labels.concat(values.filter(one => one.trim()))
    else if (name === "priority" && /^[1-9]$/.test(value)) task.labels.push(value < 5 ? "p1" : value > 5 ? "p3" : "p2")
    else if (name === "attach" && parameters.encoding) task.remark("importAttachment")
    else task.keepInNote(IN_WORDS.get(name)?.(property) ?? line)
  }
  task.notes = notes.concat(task.notes)
  if (/^in-process$/i.test(todo.value("status"))) task.fields.status = "doing"
}

/** A VTODO with a RECURRENCE-ID is no second task, but overrides one occurrence of the series with its UID.
 * Returns the overrides by task. */
function withOverrides(todos) {
  const series = new Map(todos.filter(one => one.first("uid") && one.first("rrule") && !one.first("recurrence-id"))
    .map(one => [one.value("uid"), one]))
  const seriesOf = todo => todo.first("recurrence-id") && series.get(todo.value("uid"))
  const overrides = new Map(todos.filter(one => !seriesOf(one)).map(one => [one, []]))
  for (const todo of todos) overrides.get(seriesOf(todo))?.push(todo)
  return overrides
}

/** An open occurrence cannot differ from its series here. */
function keepOverride(task, todo, override) {
  const id = override.first("recurrence-id"), usual = new Set(todo.properties.map(one => one.line))
  const own = override.properties
    .filter(one => !BOOKKEEPING.test(one.name) && one.name !== "status" && one.value !== id.value)
    .map(one => one.line).filter(line => !usual.has(line))
  if (own.length > 0) task.keepInNote([id.line, ...own].join("\n"), "importOverride")
}

/** As readFile() returns it. */
export function read(text) {
  const all = componentsOf(text), named = (...names) => all.filter(one => names.includes(one.name))
  if (all[0].value("version") === "1.0") throw new Error(say("importOldCalendar"))
  const todos = withOverrides(named("VTODO")), timeOf = timeReader(named("VTIMEZONE")), tasks = []
  const pairs = [...todos.keys()].map(todo => [todo, new Task(todo.value("summary") ?? "")])
  const byUid = new Map(pairs.map(([todo, task]) => [todo.value("uid"), task]))
  const open = pairs.filter(([todo]) => !todo.isClosed)
  checkCount(open.length)
  for (const [todo, task] of open) {
    const overrides = todos.get(todo)
    task.parent = parentOf(todo) && byUid.get(parentOf(todo).value)
    readDetails(task, todo)
    overrides.forEach(one => one.isClosed || keepOverride(task, todo, one))
    if (readSchedule(task, todo, overrides.filter(one => one.isClosed), timeOf)) tasks.push(task)
  }
  const leftOut = [["importClosed", todos.size - tasks.length], ["importEvents", named("VEVENT", "VJOURNAL").length]]
  return { name: all[0].value("x-wr-calname"), count: tasks.length, reminders: remindersOf(tasks),
    remarks: [...leftOut.filter(([, n]) => n > 0).map(([key, n]) => say(key, { n })), ...fileRemarksOf(tasks)] }
}
