/* Creating something is a button, whose form opens in a dialog. So a page shows its data first. */
import { html } from "../preact.js"
import { Problem, call } from "../net/api.js"
import { openDialog } from "../ui/dialog.js"
import { Icon } from "../ui/icons.js"
import { invalid } from "./operate_message.js"
import { say } from "../words.js"

const Styled = ({ Form, ...props }) => html`<div class="operators"><${Form} ...${props} /></div>`

/** Opens <Form close ...props />. isMain: it is what the page is for. */
export const Create = ({ name, title, isMain, ...props }) => html`<button type="button" name=${name}
  class=${isMain ? "" : "second"} aria-haspopup="dialog" onClick=${() => openDialog(title, Styled, props)}>
  <${Icon} name="plus" />${title}</button>`

/** The PUT of every "New" form. It never replaces, also if two operators race: `text` is then said of the `field`. */
export const createOnly = (path, body, field = "name", text = "nameIsTaken") =>
  call("PUT", path, body, { "If-None-Match": "*" })
    .catch(problem => Promise.reject(problem.status === 412 ? invalid(field, text) : problem))

/** The PUT of a form that edits. It does not bring back what was deleted meanwhile. */
export const changeOnly = (path, body) => call("PUT", path, body, { "If-Match": "*" })
  .catch(problem => Promise.reject(problem.status === 412 ? new Problem({ status: 404, code: "not_found" }) : problem))

export const FormButtons = ({ busy, text = say("create"), close }) => html`<p class="buttons">
  <button disabled=${busy}>${text}</button>
  ${close && html`<button type="button" class="second" onClick=${close}>${say("cancel")}</button>`}</p>`
