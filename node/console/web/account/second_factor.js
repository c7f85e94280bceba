/* The second factor of a sign-in, and passwords for apps that cannot ask for its codes. */
import { html, useEffect, useState } from "../preact.js"
import { call, user } from "../net/api.js"
import { inFull, past } from "../ui/dates.js"
import { confirmFirst } from "../ui/dialog.js"
import { Field, Waiting, complain, tell, useSubmit } from "../ui/parts.js"
import { useRefresh } from "../ui/paged_list.js"
import { explain, explainField, explainRest, say } from "../words.js"
import "./me_words.js"

const PATH = "/users/me/second-factor"
const QUIET = 4 // squares around a QR code that must stay light

function Picture({ text }) {
  const [rows, setRows] = useState(null), size = rows?.length + 2 * QUIET
  useEffect(() => { import("./qr.js").then(({ qr }) => setRows(qr(text))).catch(console.error) }, [text]) // the key is shown as text too
  const path = rows?.flatMap((row, y) => row.map((dark, x) => dark ? `M${x + QUIET} ${y + QUIET}h1v1h-1z` : "")).join("")
  return rows && html`<svg class="qr" viewBox="0 0 ${size} ${size}" role="img" aria-label=${say("qr")}><rect width=${size} height=${size} /><path d=${path} /></svg>`
}

/** Asks for the password, and for a code if `code`. act({password, code}) does the rest. */
export function Proof({ act, code, button, close, children, optional }) {
  const [busy, problem, submit] = useSubmit(act)
  const wrong = name => problem?.code === { password: "invalid_credentials", code: "invalid_code" }[name]
    ? say(name === "password" ? "wrongPassword" : "wrongCode") : explainField(problem, name)
  const shown = code ? ["password", "code"] : ["password"]
  const rest = (problem?.errors || !shown.some(wrong)) && explainRest(problem, shown)
  return html`<form class="proof" onSubmit=${submit}>${children}
    <input type="hidden" name="username" autocomplete="username" value=${user.get().username} />
    <div class="row"><${Field} name="password" type="password" label=${say("password")} autocomplete="current-password" required=${!optional} hint=${optional && say("passwordIfAny")} error=${wrong("password")} />
      ${code && html`<${Field} name="code" label=${say("code")} hint=${say("codeHint")} autocomplete="one-time-code" required error=${wrong("code")} />`}</div>
    ${rest && html`<p class="error" role="alert">${rest}</p>`}
    <p class="buttons"><button disabled=${busy}>${button}</button><button type="button" class="second" onClick=${close}>${say("cancel")}</button></p></form>`
}

/** What is shown once. */
export function Kept({ text, hint, close }) {
  const copy = () => navigator.clipboard.writeText(text).then(() => tell(say("copied")), complain)
  return html`<div role="status"><p>${hint}</p><pre class="kept">${text}</pre>
    <p class="buttons">${navigator.clipboard && html`<button type="button" class="second" onClick=${copy}>${say("copy")}</button>`}
      <button type="button" onClick=${close}>${say("noted")}</button></p></div>`
}

/** What the authenticator app needs, and the first code that it shows. */
function Confirm({ made, done, close }) {
  const [busy, problem, submit] = useSubmit(async ({ code }) => done((await call("POST", PATH + "/confirm", { code })).recovery_codes))
  return html`<form onSubmit=${submit}><p>${say("scan")}</p>
    <p class="scan"><${Picture} text=${made.uri} /><span><a href=${made.uri}>${say("openApp")}</a><br />${say("orType")}<br /><code>${made.secret.match(/.{1,4}/g).join(" ")}</code></span></p>
    <${Field} name="code" label=${say("firstCode")} inputmode="numeric" autocomplete="one-time-code" required error=${problem && explain(problem)} />
    <p class="buttons"><button disabled=${busy}>${say("turnOn")}</button><button type="button" class="second" onClick=${close}>${say("cancel")}</button></p></form>`
}

export function SecondFactor() {
  const [state, setState] = useState(undefined), [step, setStep] = useState(null), [shown, setShown] = useState(null)
  const load = async () => {
    user.set(await call("GET", "/users/me"))
    setState(user.get()?.second_factor ? await call("GET", PATH) : null)
  }
  useEffect(() => { load().catch(complain) }, [])
  const close = () => {
    setStep(null)
    setShown(null)
    load().catch(complain)
  }
  const showCodes = codes => {
    setStep("codes")
    setShown(codes)
  }
  const begin = async ({ password }) => {
    setShown(await call("POST", PATH, { password }))
    setStep("confirm")
  }
  const renew = async ({ password, code }) => showCodes((await call("POST", PATH + "/recovery-codes", { password, code })).recovery_codes)
  const end = async ({ password, code }) => {
    await call("POST", PATH + "/disable", { password, code })
    close()
  }
  const steps = {
    begin: () => html`<${Proof} key="begin" optional act=${begin} button=${say("goOn")} close=${close} />`,
    confirm: () => html`<${Confirm} made=${shown} done=${showCodes} close=${close} />`,
    codes: () => html`<${Kept} text=${shown.join("\n")} hint=${say("recoveryHint")} close=${close} />`,
    renew: () => html`<${Proof} key="renew" optional act=${renew} code=${true} button=${say("newCodes")} close=${close} />`,
    end: () => html`<${Proof} key="end" optional act=${end} code=${true} button=${say("turnOff")} close=${close} />`,
  }
  return html`<section class="card"><h2>${say("secondFactor")}</h2>
    ${step ? steps[step]() : state === undefined ? html`<${Waiting} />` : !state ? html`<p class="hint">${say("secondFactorHint")}</p>
      <button type="button" class="second" onClick=${() => setStep("begin")}>${say("turnOn")}</button>`
    : html`<p class="hint">${say("secondFactorOn", { n: state.recovery_codes })}</p>
      <p class="buttons"><button type="button" class="second" onClick=${() => setStep("renew")}>${say("newCodes")}</button>
        <button type="button" class="second" onClick=${() => setStep("end")}>${say("turnOff")}</button></p>`}</section>`
}

export function AppPasswords() {
  const [all, setAll] = useState(null), [adding, setAdding] = useState(false), [made, setMade] = useState(null)
  const path = "/users/me/app-passwords", load = () => call("GET", path).then(({ items }) => setAll(items), complain)
  useRefresh(() => call("GET", path).then(({ items }) => setAll(items)))
  useEffect(() => { load() }, [])
  const make = async ({ name, password }) => {
    setMade(await call("POST", path, { name, password }))
    setAdding(false)
    load()
  }
  const remove = one => confirmFirst({ title: say("delete"), text: say("deleteAppPasswordText", one), done: say("deleted"),
    act: () => call("DELETE", `${path}/${one.id}`).then(load) })
  return html`<section class="card"><h2>${say("appPasswords")}</h2><p class="hint">${say("appPasswordsHint")}</p>
    <ul class="sessions">${all?.map(one => html`<li key=${one.id}><bdi>${one.name}</bdi>
      <time datetime=${one.created_at} title=${inFull(new Date(one.created_at))}>${past(new Date(one.created_at))}</time>
      <button type="button" class="second" onClick=${() => remove(one)}>${say("delete")}</button></li>`)}</ul>
    ${made ? html`<${Kept} text=${made.password} hint=${say("shownOnce")} close=${() => setMade(null)} />`
      : adding ? html`<${Proof} act=${make} button=${say("create")} close=${() => setAdding(false)}>
          <${Field} name="name" label=${say("appName")} maxlength="100" required /><//>`
        : html`<p><button type="button" class="second" onClick=${() => setAdding(true)}>${say("newAppPassword")}</button></p>`}</section>`
}
