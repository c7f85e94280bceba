/* What the Account view says about reminders. */
import { html, useState } from "../preact.js"
import { call } from "../net/api.js"
import { useLists } from "./lists.js"
import { complain, useEmailDelivery, useLoaded } from "../ui/parts.js"
import { list, say } from "../words.js"
import "./reminder_words.js"

const PATH = "/reminders/notifications"

export function ReminderNotifications() {
  const [stored] = useLoaded(PATH), [chosen, setChosen] = useState({}), hasEmail = useEmailDelivery()
  const change = ({ target: { name, checked } }) => {
    const show = value => setChosen(before => ({ ...before, [name]: value }))
    show(checked)
    call("PATCH", PATH, { [name]: checked }).catch(problem => {
      show(!checked)
      complain(problem)
    })
  }
  const choice = name => html`<label class="choice"><input type="checkbox" name=${name}
    checked=${chosen[name] ?? stored[name]} onChange=${change} /> ${say("notify_" + name)}</label>`
  return stored && html`<section class="card reminder-notifications"><h2>${say("reminders")}</h2>
    ${["push_completed", "push_declined", ...hasEmail ? ["email_assigned", "email_details"] : []].map(choice)}
    ${hasEmail && html`<p class="hint">${say("emailsNeedSwitch")}</p>`}</section>`
}

/** Names the lists that other users lose when this account is deleted. */
export function SharedListsWarning() {
  const shared = useLists().filter(one => one.role === "owner" && one.members?.length > 0)
  return shared.length > 0 &&
    html`<p dir="auto">${say("sharedListsGo", { n: shared.length, names: list(shared.map(one => one.name)) })}</p>`
}
