/* The field for a new reminder. It marks the words that quick.js takes for the schedule; a click turns them back into
 * text. */
import { html, useEffect, useLayoutEffect, useRef, useState } from "../preact.js"
import { dueInWords, dueOf, isOverdue, repeatInWords, timeInWords, zone } from "../ui/dates.js"
import { draftOf, saveDraft } from "../offline/drafts.js"
import { Icon } from "../ui/icons.js"
import { complain, tell } from "../ui/parts.js"
import { createReminder } from "./reminder_writes.js"
import { store } from "../ui/store.js"
import { say } from "../words.js"

/** quick.js, which loads at the first letter. */
const parser = store(null)
const loadParser = () =>
  parser.get() ??
  import("./quick.js").then(
    module => (parser.set(module), module),
    () => null,
  )

/** The series' own time of an occurrence that was moved or snoozed, as dueOf() gives it. */
function usualTimeOf({ recurrence, due_at, occurrence_at, snoozed_until }) {
  if (!recurrence || !(occurrence_at || snoozed_until)) return null
  return dueOf({ due_at: (occurrence_at ?? due_at).slice(0, due_at.length) }) // a day has no time
}

export function When({ reminder }) {
  const due = dueOf(reminder), usual = usualTimeOf(reminder)
  const ownZone = reminder.time_zone ?? (reminder.id ? "UTC" : zone)
  return html`
    ${due && html`<span class=${isOverdue(due) && !reminder.completed ? "overdue" : ""}><${Icon} name="clock" />
      ${dueInWords(due)}</span>`}
    ${reminder.recurrence && html`<span><${Icon} name="repeat" />${repeatInWords(reminder.recurrence)}</span>`}
    ${reminder.recurrence && ownZone !== zone && html`<span>${ownZone}</span>`}
    ${usual && html`<span>${say("movedFrom", { when: dueInWords(usual) })}</span>`}`
}

function Understood({ found, keepAsText }) {
  const { alert } = found
  return html`<button type="button" class="when" title=${say("keepAsText")} onClick=${keepAsText}>
    <${When} reminder=${found} />
    ${alert && html`<span>${say(alert.isPast ? "ringsNot" : "ringsAt", { time: timeInWords(alert.at) })}</span>`}
    <span class="hidden">${say("keepAsText")}</span><${Icon} name="close" /></button>`
}

const marked = (text, spans = []) => [
  ...spans.map(({ start, end }, i) => [
    text.slice(spans[i - 1]?.end ?? 0, start),
    html`<mark>${text.slice(start, end)}</mark>`,
  ]),
  text.slice(spans.at(-1)?.end ?? 0),
]

export function QuickEntry() {
  const [text, setShown] = useState(() => draftOf("reminder")),
    [isText, setIsText] = useState(false),
    [takesOffer, setTakesOffer] = useState(false),
    field = useRef(),
    marks = useRef()
  const read = (quick, typed) => {
    const all = quick && !isText ? quick.understand(typed) : { title: typed.trim() }
    return (takesOffer && all.offer) || all
  }
  const found = read(parser.use(), text)
  const setText = value => {
    setShown(value)
    saveDraft("reminder", value)
    if (value) return
    setIsText(false)
    setTakesOffer(false)
  }
  useEffect(() => void (text && loadParser()), [Boolean(text)])
  const takeOffer = () => {
    setTakesOffer(true)
    field.current.focus()
  }
  const keepAsText = () => {
    setIsText(true)
    field.current.focus()
  }
  const add = async event => {
    event.preventDefault()
    const typed = field.current.value
    if (!typed.trim()) return field.current.focus()
    setText("")
    saveDraft("reminder", typed) // until the outbox has it: the parser may still be loading
    try {
      const quick = isText ? null : await loadParser()
      if (!isText && !quick) throw new Error(say("unloaded"))
      const understood = read(quick, typed)
      createReminder(quick ? quick.bodyOf(understood) : understood, typed)
      if (draftOf("reminder") === typed) saveDraft("reminder", "")
      if (understood.unclear || understood.offer) tell(say("savedWithoutDate"))
    } catch (problem) {
      setShown(now => now || typed)
      setIsText(isText)
      complain(problem)
    }
  }
  const follow = () => {
    marks.current.firstChild.style.translate = -field.current.scrollLeft + "px"
  }
  useLayoutEffect(follow)
  useEffect(() => {
    if (!matchMedia("(pointer: coarse)").matches) field.current.focus()
  }, []) // on phones the keyboard would hide the list
  return html`<form class="quick" onSubmit=${add}>
    <input ref=${field} value=${text} onInput=${event => setText(event.target.value)}
      onScroll=${follow} aria-label=${say("newReminder")}
      placeholder=${say("newReminderExample")} maxlength="200" autocomplete="off" enterkeyhint="done"
        aria-describedby="understood" />
    <div class="marks" ref=${marks} aria-hidden="true"><div>${found.spans && marked(text, found.spans)}</div></div>
    <button aria-label=${say("add")}><${Icon} name="plus" /></button>
    <p id="understood" aria-live="polite">${
      found.due_at
        ? html`<${Understood} found=${found} keepAsText=${keepAsText} />`
        : isText
          ? html`<button type="button" class="when" onClick=${() => setIsText(false)}>${say("findDate")}</button>`
          : found.offer
            ? html`<button type="button" class="when" name="offer" onClick=${takeOffer}>
                ${say("offerDate", { when: dueInWords(dueOf(found.offer)) })}</button>`
            : found.unclear && html`<span class="overdue">${say("dateUnclear")}</span>`
    }</p>
  </form>`
}
