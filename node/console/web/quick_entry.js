/* The field for a new reminder. It marks the words that quick.js takes for the schedule; a click turns them back into
 * text. */
import { html, useEffect, useLayoutEffect, useRef, useState } from "./preact.js"
import { call } from "./api.js"
import { dueInWords, dueOf, isOverdue, repeatInWords, timeInWords } from "./dates.js"
import { Icon } from "./icons.js"
import { complain, tell } from "./parts.js"
import { store } from "./store.js"
import { say } from "./words.js"

/** quick.js, which loads at the first letter. */
const parser = store(null)
const loadParser = () =>
  parser.get() ??
  import("./quick.js").then(
    module => (parser.set(module), module),
    () => null,
  )

export function When({ reminder }) {
  const due = dueOf(reminder)
  return html`
    ${due && html`<span class=${isOverdue(due) && !reminder.completed ? "overdue" : ""}><${Icon} name="clock" />
      ${dueInWords(due)}</span>`}
    ${reminder.recurrence && html`<span><${Icon} name="repeat" />${repeatInWords(reminder.recurrence)}</span>`}`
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

export function QuickEntry({ put }) {
  const [text, setText] = useState(""),
    [isText, setIsText] = useState(false),
    field = useRef(),
    marks = useRef()
  const module = parser.use(),
    found = !isText && module ? module.understand(text) : {}
  const type = ({ target: { value } }) => {
    loadParser()
    setText(value)
    if (!value) setIsText(false)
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
    setIsText(false)
    try {
      const quick = isText ? null : await loadParser()
      if (!isText && !quick) throw new Error(say("unloaded"))
      put(await call("POST", "/reminders", quick ? quick.reminderFrom(typed) : { title: typed.trim() }))
      if (quick?.understand(typed).unclear) tell(say("savedWithoutDate"))
    } catch (problem) {
      setText(now => now || typed)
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
    <input ref=${field} value=${text} onInput=${type} onScroll=${follow} aria-label=${say("newReminder")}
      placeholder=${say("newReminderExample")} maxlength="200" autocomplete="off" enterkeyhint="done"
        aria-describedby="understood" />
    <div class="marks" ref=${marks} aria-hidden="true"><div>${found.spans && marked(text, found.spans)}</div></div>
    <button aria-label=${say("add")}><${Icon} name="plus" /></button>
    <p id="understood" aria-live="polite">${
      found.due_at
        ? html`<${Understood} found=${found} keepAsText=${keepAsText} />`
        : isText
          ? html`<button type="button" class="when" onClick=${() => setIsText(false)}>${say("findDate")}</button>`
          : found.unclear && html`<span class="overdue">${say("dateUnclear")}</span>`
    }</p>
  </form>`
}
