/* The topic that receives all users' account and reminder events: show, set and stop. */
import { html, useState } from "../preact.js"
import { Problem, call } from "../net/api.js"
import { confirmFirst } from "../ui/dialog.js"
import { Field, Waiting, useLoaded, useSubmit } from "../ui/parts.js"
import { explain, say } from "../words.js"
import "./operate_event_route_words.js"

const PATH = "/cluster/event-route"
const USUAL_EVENTS = [...["created", "changed", "disabled", "enabled", "deleted"].map(verb => "account." + verb),
  "reminder.fired"]
const EVENTS = [...USUAL_EVENTS, "reminder.created", "reminder.changed", "reminder.deleted"]

const Status = ({ route }) => html`<p class=${route.status === "ok" ? "hint" : "error"} role="status">
  ${say("route_" + route.status)} ${say("routeCounts", route)}</p>`

const settingsOf = route => JSON.stringify([route?.topic, route?.events])

function Form() {
  const [route, loadProblem, again] = useLoaded(PATH)
  /** The API has no condition for the route, so the form checks just before that it still is what the form shows. */
  const change = async (method, body) => {
    const now = await call("GET", PATH).catch(problem => problem.status === 404 ? null : Promise.reject(problem))
    const isSame = settingsOf(now) === settingsOf(route)
    if (isSame) await call(method, PATH, body)
    await again()
    if (!isSame) throw new Problem({ detail: say("routeChanged") })
  }
  const [busy, problem, submit] = useSubmit(fields =>
    change("PUT", { topic: fields.route_topic.trim(), events: EVENTS.filter(event => fields[event]) }))
  const stop = () => confirmFirst({
    title: say("stopRoute"), text: say("stoppingRoute"), button: say("stopRoute"), done: say("routeStopped"),
    act: () => change("DELETE"),
  })
  if (!route && !loadProblem) return html`<${Waiting} />`
  if (!route && loadProblem.status !== 404) return html`<p class="error" role="alert">${explain(loadProblem)}</p>`
  const code = problem?.errors?.[0]?.code
  const refusal = code === "too_few" ? say("noRoutedEvent") : code?.startsWith("topic_") ? say("route_" + code)
    : problem && explain(problem)
  return html`<form key=${settingsOf(route)} onSubmit=${submit}>${route && html`<${Status} route=${route} />`}
    <${Field} name="route_topic" label=${say("routeTopic")} hint=${say("routeHint")} defaultValue=${route?.topic}
      error=${refusal} autocomplete="off" autocapitalize="none" spellcheck=${false} required />
    <fieldset><legend class="hidden">${say("routedEvents")}</legend>${EVENTS.map(event => html`
      <label class="choice"><input type="checkbox" name=${event}
        defaultChecked=${(route?.events ?? USUAL_EVENTS).includes(event)} /><span>${event}</span></label>`)}</fieldset>
    <p class="buttons"><button disabled=${busy}>${say("setRoute")}</button>
      ${route && html`<button type="button" class="second" onClick=${stop}>${say("stopRoute")}</button>`}</p></form>`
}

export function EventRoute() {
  const [isOpen, setOpen] = useState(false)
  return html`<details class="card event-route" onToggle=${event => setOpen(event.currentTarget.open)}>
    <summary>${say("eventRoute")}</summary>${isOpen && html`<${Form} />`}</details>`
}
