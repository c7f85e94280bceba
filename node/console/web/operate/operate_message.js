/* Shows a message of the queue, with the numbers in its body as they were sent. */
import { html, useRef, useState } from "../preact.js"
import { Problem, call } from "../net/api.js"
import { inFull, past } from "../ui/dates.js"
import { keepDigits, mayRound } from "../ui/exact_json.js"
import { say } from "../words.js"

const LONG = 300

export const getExact = path => call("GET", path, undefined, {}, { reviver: keepDigits })

export const asText = value => (typeof value === "string" ? value : JSON.stringify(value))

export const FORMATS = ["text", "json", "base64"]
export const formatOf = ({ body, encoding }) =>
  encoding === "base64" ? "base64" : typeof body === "string" ? "text" : "json"

export const invalid = (name, text) =>
  new Problem({ detail: say(text), errors: [{ pointer: "/" + name, detail: say(text) }] })

/** A message's body and encoding, from the fields of a form. */
export function contentOf({ body, format }) {
  try {
    return {
      body: format === "json" ? JSON.parse(body, keepDigits) : body,
      encoding: format === "base64" ? format : undefined,
    }
  } catch {
    throw invalid("message/body", "notJson")
  }
}

/** The format follows what is typed, until the user chooses one: [the body's onInput, the format's onChange]. */
export function useFormatGuess(isGiven = false) {
  const isChosen = useRef(isGiven)
  const guess = ({ target: { form, value } }) => {
    if (!isChosen.current) form.elements.format.value = /^\s*[[{]/.test(value) ? "json" : "text"
  }
  return [guess, () => { isChosen.current = true }]
}

/** Throws if this browser's JSON.parse may have rounded a number in the body. */
export function checkDigits(body) {
  if (!JSON.rawJSON && mayRound(JSON.stringify([body]))) {
    throw invalid("message/body", "wouldRound")
  }
}

/** The text {"a":1} and the object look alike, and are different things for a worker. */
export const Format = ({ of }) => html`<small class="format">${say("format_" + formatOf(of))}</small>`

/** A parent's progress, and a child's parent. */
export const ForkSummary = ({ job: { step, children, parent } }) => (step || parent) && html`<p class="fork">
  ${step && html`<small>${say("forkStep", { step })}</small>`}
  ${children?.total > 0 && html` <small>${say("childrenDone", children)}</small>`}
  ${children?.failed > 0 && html` <small class="late">${say("childrenFailed", children)}</small>`}
  ${parent && html` <small>${say("childOf", parent)}</small>`}</p>`

export function Message({ message, children, footer }) {
  const [open, setOpen] = useState(false)
  const { id, key, headers, published_at, reason, attempts, last_error, deliver_at, lease_until, tenant } = message
  const body = asText(message.body),
    isCut = !open && body.length > LONG,
    published = new Date(published_at)
  const header = ([name, value]) => html`<small class="code"><bdi>${name}</bdi>: <bdi>${value}</bdi></small> `
  return html`<li><p><b class="code">${id}</b> <time title=${inFull(published)}>${past(published)}</time>
      <${Format} of=${message} />
      ${deliver_at && html` <small>${say("dueAt", { when: inFull(new Date(deliver_at)) })}</small>`}
      ${key !== undefined && html` <small>${say("key")} <bdi>${key}</bdi></small>`}
      ${tenant !== undefined && html` <small>${say("tenant")} <bdi>${tenant}</bdi></small>`}
      ${message.parked && html` <span class="badge">${say("job_parked")}</span>`}
      ${lease_until && html` <small>${say("leasedUntil", { when: inFull(new Date(lease_until)) })}</small>`}
      ${!reason && attempts > 0 && html` <small>${say("attemptCount", { n: attempts })}</small>`}
      ${reason && html` <small class="late">${say("death_" + reason)} ${say("attempts", { n: attempts })}</small>`}
      ${children}</p>
    <${ForkSummary} job=${message} />
    ${last_error && html`<p class="late"><bdi>${last_error}</bdi></p>`}
    <pre dir="auto">${isCut ? body.slice(0, LONG) + "…" : body}</pre>
    ${Object.entries(headers ?? {}).map(header)}
    ${isCut && html`<button type="button" class="quiet wide" onClick=${() => setOpen(true)}>${say("showAll")}</button>`}
    ${footer}</li>`
}
