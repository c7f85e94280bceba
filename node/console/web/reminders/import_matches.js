/* Finds the tasks of a file that the user already has, so that a second import adds no duplicate in silence.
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
const titleKey = one => keyOf(one.title)
const titleKeys = task => titlesOf(task).map(title => keyOf(title))

/* [the result, the key of a stored reminder, the keys of a task] */
const ROUNDS = [
  ["equal", exactKey, task => bodiesOf(task).map(exactKey)],
  ["similar", datedKey, task =>
    titlesOf(task).flatMap(title => bodiesOf(task).map(one => datedKey({ ...one, title })))],
  ["similar", datedKey, task => titlesOf(task).map(title => datedKey({ title }))],
  ["similar", titleKey, task => task.hasLooseDate ? titleKeys(task) : []],
  ["namesake", titleKey, titleKeys],
]

/** Adds to `matches` a {result, found} for each task that has none yet and finds one. Takes these reminders out of
 * `unmatched`. Tasks are matched in the order of sending. */
function match(tasks, candidates, rounds, matches, unmatched) {
  for (const [result, keyOfStored, keysOfTask] of rounds) {
    const byKey = new Map()
    for (const one of candidates.filter(one => unmatched.has(one))) {
      const key = keyOfStored(one)
      if (!byKey.has(key)) byKey.set(key, [])
      byKey.get(key).push(one)
    }
    for (const task of tasks.filter(one => !matches.has(one)).reverse()) {
      const found = keysOfTask(task).map(key => byKey.get(key)).find(all => all?.length > 0)?.pop()
      if (unmatched.delete(found)) matches.set(task, { result, found })
    }
  }
}

const plain = text => keyOf(plainTitle(text).title)
const stepsOf = ({ steps = [] }) => steps.map(({ text }) => plain(text))

/** groups: [{tasks, own: the reminders of the lists that have their name}]. stored: all reminders of the user.
 * A task is looked for in its own lists first, and then anywhere: its list may have been renamed or deleted.
 * Returns each group's tasks, with `isPresent` if they have a match. `isSimilar`: the match is not certain, because
 * its note or date differs, or because it is elsewhere, as placeOf(reminder) says. A task that shares only its title
 * with a reminder of its list gets a remark. */
export function compare(groups, stored, placeOf) {
  const matches = new Map(), unmatched = new Set(stored), sure = ROUNDS.slice(0, -1)
  for (const { tasks, own } of groups) match(tasks, own, sure, matches, unmatched)
  const inOwn = new Set(matches.keys())
  match(groups.flatMap(group => group.tasks), stored, sure, matches, unmatched)
  return groups.map(({ tasks, own }) => {
    match(tasks, own, ROUNDS.slice(-1), matches, unmatched)
    const ownSteps = new Set(own.flatMap(stepsOf))
    return tasks.map(task => {
      const { body, remarks, isSubtask } = task, { result, found } = matches.get(task) ?? {}
      if (!found || result === "namesake") {
        const isNamesake = found || isSubtask && ownSteps.has(plain(body.title))
        return { ...task, isPresent: false, remarks: isNamesake ? [say("importSameTitle"), ...remarks] : remarks }
      }
      const steps = stepsOf(found), lacking = body.steps?.filter(({ text }) => !steps.includes(plain(text))) ?? []
      return { ...task, isPresent: true, isSimilar: result === "similar" || !inOwn.has(task), ownRemarks: remarks,
        remarks: [...inOwn.has(task) ? [] : [placeOf(found)], ...lacking.map(step => say("importSkippedStep", step))] }
    })
  })
}
