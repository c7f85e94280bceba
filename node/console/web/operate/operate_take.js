/* Lets the user receive a group's next job, and acknowledge, fail, snooze or return it. */
import { html, useLayoutEffect, useRef, useState } from "../preact.js"
import { call } from "../net/api.js"
import { keepDigits } from "../ui/exact_json.js"
import { Message } from "./operate_message.js"
import { span } from "./operate_parts.js"
import { Refusal } from "./operate_topic.js"
import { Field, complain, tell, useSubmit } from "../ui/parts.js"
import { say } from "../words.js"

const MINUTE_MS = 60000,
  HOLD_MS = 5 * MINUTE_MS,
  LEASE_MS = HOLD_MS + 2 * MINUTE_MS, // a hidden tab's timer may be a minute late, and an expired lease uses an attempt
  WAIT_MS = 1000 // a limited group with several partitions may need a moment to find its job

/** Not repeated: a receive whose response was lost would take a second job. */
async function receive(path) {
  const body = { max: 1, wait_ms: WAIT_MS, visibility_ms: LEASE_MS, consumer: "console" }
  const { messages } = await call("POST", path + "/receive", body, {}, { reviver: keepDigits, mayRepeat: () => false })
  return messages[0]
}

/** Returns whether the receipt was still valid. The request outlives the page. */
async function settle(path, job, verb, body) {
  const request = { receipts: [job.receipt], ...body }
  const { results } = await call("POST", `${path}/${verb}`, request, {}, { keepalive: true })
  return results[0] === "ok"
}

function Taken({ path, job, ended }) {
  const [busy, setBusy] = useState(false),
    [problem, setProblem] = useState(null),
    isHeld = useRef(true)
  const end = async (verb, done, body) => {
    if (!isHeld.current) return
    isHeld.current = false
    setBusy(true)
    try {
      tell(say((await settle(path, job, verb, body)) ? done : "jobGone", { id: job.id }))
      ended()
    } catch (refusal) {
      isHeld.current = true
      setProblem(refusal)
      setBusy(false)
    }
  }
  const giveBack = () => end("release", "jobGivenBack")
  useLayoutEffect(() => {
    const timer = setTimeout(giveBack, HOLD_MS)
    addEventListener("pagehide", giveBack)
    return () => {
      clearTimeout(timer)
      removeEventListener("pagehide", giveBack)
      giveBack()
    }
  }, [])
  const submit = act => event => {
    event.preventDefault()
    act(event.currentTarget.elements)
  }
  const snooze = ({ minutes }) => end("release", "jobSnoozed", { delay_ms: Math.round(minutes.value * MINUTE_MS) }),
    fail = ({ reason }) => end("fail", "jobFailed", { reason: reason.value })
  return html`<div class="taken"><ul class="bodies"><${Message} message=${job}>
      <small class="attempt">${say("attemptNumber", { n: job.attempt })}</small><//></ul>
    <p class="buttons">
      <button type="button" name="ack" disabled=${busy} onClick=${() => end("ack", "jobAcked")}>
        ${say("ackJob")}</button>
      <button type="button" name="release" class="second" disabled=${busy} onClick=${giveBack}>
        ${say("giveBackJob")}</button></p>
    <form class="snooze" onSubmit=${submit(snooze)}>
      <${Field} name="minutes" type="number" min="0" step="any" required defaultValue="10"
        label=${say("snoozeMinutes")} />
      <button class="second" disabled=${busy}>${say("snoozeJob")}</button></form>
    <form class="fail" onSubmit=${submit(fail)}>
      <${Field} name="reason" required autocomplete="off" label=${say("failReason")} />
      <button class="second bad" disabled=${busy}>${say("failJob")}</button></form>
    <${Refusal} problem=${problem} /></div>`
}

export function TakeJob({ path, changed }) {
  const [job, setJob] = useState(null),
    hasLeft = useRef(false)
  useLayoutEffect(() => () => void (hasLeft.current = true), [])
  const show = next => {
    if (hasLeft.current) return
    setJob(next)
    changed()
  }
  const [busy, problem, take] = useSubmit(async () => {
    const next = await receive(path)
    if (hasLeft.current) return next && settle(path, next, "release").catch(complain)
    return next ? show(next) : tell(say("noJobToTake"))
  })
  return html`<section><h2>${say("nextJob")}</h2><p class="hint">${say("takeJobHint", { span: span(HOLD_MS) })}</p>
    ${
      job
        ? html`<${Taken} key=${job.receipt} path=${path} job=${job} ended=${() => show(null)} />`
        : html`<form onSubmit=${take}><${Refusal} problem=${problem} />
            <button class="second take" disabled=${busy}>${say("takeJob")}</button></form>`
    }</section>`
}
