/* The menu at the top of the account's page: do-not-disturb, its daily hours, and signing out. */
import { html } from "../preact.js"
import { call } from "../net/api.js"
import { DialogForm, openDialog } from "../ui/dialog.js"
import { DurationField, untilOf } from "../ui/duration_field.js"
import { signOut } from "../offline/outbox_dialogs.js"
import { Field, Menu, complain } from "../ui/parts.js"
import { loadQuiet, quiet } from "../notifications/ring.js"
import { say } from "../words.js"
import "../notifications/ring_words.js"

const PATH = "/users/me/do-not-disturb"

async function change(fields) {
  const { enabled, until, allow_reminders } = await call("GET", PATH)
  await call("PUT", PATH, { enabled, until, allow_reminders, ...fields })
  await loadQuiet()
}

const AllowReminders = () => html`<label class="choice">
  <input type="checkbox" name="reminders" defaultChecked=${quiet.get().allow_reminders} /> ${say("quietAllow")}</label>`

const pause = () => openDialog(say("doNotDisturb"), DialogForm, {
  button: say("quietStart"), children: html`<${DurationField} /><${AllowReminders} />`,
  act: ({ duration, reminders }) => change({ enabled: true, until: untilOf(duration), allow_reminders: !!reminders }),
})

async function saveHours({ isOn, reminders, ...daily }) {
  if (isOn && daily.start === daily.end) throw new Error(say("quietSameTime"))
  await change({ daily: isOn ? daily : null, allow_reminders: !!reminders })
}

export function editQuietHours() {
  const here = Intl.DateTimeFormat().resolvedOptions().timeZone
  const { start = "22:00", end = "07:00", time_zone = here } = quiet.get().daily ?? {}
  const children = html`
    <label class="choice"><input type="checkbox" name="isOn" defaultChecked /> ${say("quietEveryDay")}</label>
    <div class="row"><${Field} name="start" type="time" label=${say("quietFrom")} defaultValue=${start} required />
      <${Field} name="end" type="time" label=${say("quietTo")} defaultValue=${end} required /></div>
    <${Field} as="select" name="time_zone" label=${say("quietZone")}>
      ${[...new Set([time_zone, here])].map(zone => html`<option value=${zone}>${zone}</option>`)}<//>
    <${AllowReminders} />`
  openDialog(say("quietHours"), DialogForm, { button: say("save"), act: saveHours, children })
}

export function AccountMenu() {
  const resume = () => change({ enabled: false }).catch(complain)
  const actions = [quiet.use().isPaused ? [say("quietStop"), resume] : [say("doNotDisturb"), pause],
    [say("quietHours"), editQuietHours], [say("signOut"), () => signOut(false)]]
  return html`<${Menu} label=${say("accountMenu")} icon="more" actions=${actions} />`
}
