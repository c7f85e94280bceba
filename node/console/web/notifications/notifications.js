/* The account's cards for notifications: do-not-disturb, the switch for this device, and the other devices. */
import { html, useEffect, useState } from "../preact.js"
import { editQuietHours } from "../account/account_menu.js"
import { call } from "../net/api.js"
import { past } from "../ui/dates.js"
import { DurationField, untilOf, withEnd } from "../ui/duration_field.js"
import { useSubmit } from "../ui/parts.js"
import { confirmFirst } from "../ui/dialog.js"
import { useList } from "../ui/paged_list.js"
import { subscription } from "./push.js"
import { ReminderNotifications } from "../reminders/reminder_settings.js"
import { choice, choose, loadQuiet, permission, quiet } from "./ring.js"
import { explain, say } from "../words.js"
import "./ring_words.js"

function status(isOn, own) {
  if (permission() === null) return say(isSecureContext ? "pushUnsupported" : "pushInsecure")
  if (permission() === "denied") return say("pushBlocked")
  if (!isOn || own === null) return ""
  if (own === false) return say("pushUnsubscribed")
  return own.failure ? say("pushFailure", { why: own.failure }) : say("pushOn")
}

function DoNotDisturb() {
  const { isPaused: enabled, until, allow_reminders, daily } = quiet.use()
  const [busy, problem, submit] = useSubmit(async ({ duration, reminders }) => {
    const next = enabled ? { allow_reminders } : { until: untilOf(duration), allow_reminders: reminders === "on" }
    await call("PUT", "/users/me/do-not-disturb", { enabled: !enabled, ...next })
    await loadQuiet()
  })
  const state = withEnd(say("quietOn"), until) + ". " +
    say(allow_reminders ? "quietRemindersCome" : "quietRemindersWait")
  return html`<form class="card do-not-disturb" onSubmit=${submit}><h2>${say("doNotDisturb")}</h2>
    <p class="hint" role="status">${enabled ? state : say("quietOff")}</p>
    ${!enabled && html`<${DurationField} /><label class="choice">
      <input type="checkbox" name="reminders" defaultChecked=${allow_reminders} /> ${say("quietAllow")}</label>`}
    ${problem && html`<p class="error" role="alert">${explain(problem)}</p>`}
    ${daily && html`<p class="hint">${say("quietDaily", daily)}</p>`}
    <p class="buttons"><button disabled=${busy}>${say(enabled ? "quietStop" : "quietStart")}</button>
      <button type="button" class="second" onClick=${editQuietHours}>${say("quietHours")}</button></p>
  </form>`
}

export const View = () => html`<${DoNotDisturb} /><${Devices} /><${ReminderNotifications} />`

function Devices() {
  const own = subscription.use(), isOn = choice.use() === true && permission() === "granted"
  const [all, , again] = useList("/push/subscriptions"), [asked, setAsked] = useState(null)
  useEffect(() => { if (all) again() }, [own?.id])
  const toggle = ({ target }) => {
    setAsked(target.checked)
    choose(target.checked).then(() => again()).finally(() => setAsked(null))
  }
  const remove = one => confirmFirst({ title: say("pushRemove"),
    text: say("pushRemoveText", { name: new URL(one.endpoint).hostname, when: past(new Date(one.created_at)) }),
    act: () => call("DELETE", "/push/subscriptions/" + one.id).then(() => again()) })
  const others = asked === null && !(isOn && own === null) && all?.items.filter(one => one.id !== own?.id) || []
  return html`<section class="card notifications"><h2>${say("pushTitle")}</h2>
    <label class="choice"><input type="checkbox" role="switch" checked=${asked ?? isOn} onChange=${toggle}
      disabled=${!["default", "granted"].includes(permission())} /> ${say("pushSwitch")}</label>
    <p class="hint" role="status">${status(isOn, own && (all?.items.find(one => one.id === own.id) ?? own))}</p>
    ${others.length > 0 && html`<p><strong>${say("pushOthers")}</strong></p>
      <ul class="sessions">${others.map(one => html`<li key=${one.id}><span>${new URL(one.endpoint).hostname}</span>
        <time datetime=${one.created_at}>${say("pushSince", { when: past(new Date(one.created_at)) })}</time>
        <button type="button" class="second" onClick=${() => remove(one)}>${say("pushRemove")}</button></li>`)}</ul>`}
  </section>`
}
