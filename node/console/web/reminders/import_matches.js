/* Finds the tasks of a file that a list already has, so that a second import adds no duplicate in silence.
 * The same task does not always give the same reminder: the user may have edited it, and belfry 0.7.0 wrote other
 * notes, kept a title's Markdown, and read fewer dates. So tasks are matched in rounds, from the surest to the least
 * sure, and a stored reminder stands for one task only. */
import { joinNotes } from "./import_tasks.js"
import { plainTitle } from "./import_todoist_text.js"
import { wallTimeIn } from "./quick_zones.js"
import { say } from "../words.js"

const PLACE_ALARM_DAY = "1976-04-01" // what 0.7.0 made of an alarm at a place

export const withoutRule = ({ recurrence, ...body }) =>
  ({ ...body, content: joinNotes([body.content, recurrence.replace(/^(?!RRULE:)/, "RRULE:")]) })

/** What stays the same while a series advances, however the server spells its rule. */
function seriesKey({ recurrence, due_at, occurrence_at = due_at, time_zone = "UTC" }) {
  const rule = /^(?:RRULE:)?(.*FREQ=.*)/m.exec(recurrence)?.[1] ?? recurrence, isTimed = due_at.includes("T")
  const parts = rule.replace(/[+\s]/g, "").split(";").filter(part => part && !/^(?:INTERVAL=1|WKST=MO)$/.test(part))
  const wall = new Date(isTimed ? wallTimeIn(time_zone, Date.parse(occurrence_at)) : occurrence_at)
  const day = { WEEKLY: wall.getUTCDay(), MONTHLY: wall.getUTCDate(), YEARLY: wall.toISOString().slice(5, 10) }
  return [parts.sort(), !rule.includes("BY") && day[/FREQ=(\w+)/.exec(rule)?.[1]],
    isTimed && !/HOUR|MINUTE/.test(rule) && wall.toISOString().slice(11)]
}

const scheduleOf = one =>
  one.recurrence ? seriesKey(one) : !one.due_at?.startsWith(PLACE_ALARM_DAY) && one.due_at || null
const keyOf = (...parts) => JSON.stringify(parts).normalize()
const bodiesOf = ({ body }) => body.recurrence ? [body, withoutRule(body)] : [body]
const titlesOf = ({ body, writtenTitle }) => [body.title, writtenTitle]

const exactKey = one => keyOf(one.title, one.content ?? "", scheduleOf(one))
const datedKey = one => keyOf(one.title, scheduleOf(one))

/* [the result, the key of a stored reminder, the keys of a task] */
const ROUNDS = [
  ["equal", exactKey, task => bodiesOf(task).map(exactKey)],
  ["similar", datedKey, task =>
    titlesOf(task).flatMap(title => bodiesOf(task).map(one => datedKey({ ...one, title })))],
  ["similar", datedKey, task => titlesOf(task).map(title => datedKey({ title }))],
  ["namesake", one => keyOf(one.title), task => titlesOf(task).map(title => keyOf(title))],
]

/** The result of each task that has a match. They are matched in the order of sending. */
function matchesOf(tasks, stored) {
  const matches = new Map(), unmatched = new Set(stored)
  for (const [result, keyOfStored, keysOfTask] of ROUNDS) {
    const byKey = new Map([...unmatched].map(one => [keyOfStored(one), []]))
    for (const one of unmatched) byKey.get(keyOfStored(one)).push(one)
    for (const task of tasks.filter(one => !matches.has(one)).reverse()) {
      const found = keysOfTask(task).map(key => byKey.get(key)).find(all => all?.length > 0)?.pop()
      if (unmatched.delete(found)) matches.set(task, result)
    }
  }
  return matches
}

/** Sets `isPresent` for what is skipped. `isSimilar`: only the note differs, or the stored one has no date. Such a task
 * is skipped unless it has `addsSimilar`. A task that shares only its title with a reminder gets a remark. */
export function compare(tasks, stored) {
  const matches = matchesOf(tasks, stored), plain = text => plainTitle(text).title
  const stepKey = (title, text) => keyOf(plain(title), plain(text))
  const steps = new Set(stored.flatMap(({ title, steps = [] }) => steps.map(({ text }) => stepKey(title, text))))
  const stepTexts = new Set(stored.flatMap(({ steps = [] }) => steps.map(({ text }) => keyOf(plain(text)))))
  return tasks.map(task => {
    const { body, remarks, isSubtask, addsSimilar } = task
    const match = matches.get(task) ?? (isSubtask && stepTexts.has(keyOf(plain(body.title))) && "namesake")
    const isSimilar = match === "similar"
    if (match === "namesake") return { ...task, isPresent: false, remarks: [say("importSameTitle"), ...remarks] }
    if (!match || isSimilar && addsSimilar) return { ...task, isPresent: false, isSimilar }
    const lacking = body.steps?.filter(({ text }) => !steps.has(stepKey(body.title, text))) ?? []
    return { ...task, isPresent: true, isSimilar, remarks: lacking.map(step => say("importSkippedStep", step)) }
  })
}
