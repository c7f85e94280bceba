/* Creating something is a button, whose form opens in a dialog. So a page shows its data first. */
import { html } from "../preact.js"
import { openDialog } from "../ui/dialog.js"
import { Icon } from "../ui/icons.js"
import { say } from "../words.js"

const Styled = ({ Form, ...props }) => html`<div class="operators"><${Form} ...${props} /></div>`

/** Opens <Form close ...props />. isMain: it is what the page is for. */
export const Create = ({ name, title, isMain, ...props }) => html`<button type="button" name=${name}
  class=${isMain ? "" : "second"} aria-haspopup="dialog" onClick=${() => openDialog(title, Styled, props)}>
  <${Icon} name="plus" />${title}</button>`

export const FormButtons = ({ busy, text = say("create"), close }) => html`<p class="buttons">
  <button disabled=${busy}>${text}</button>
  ${close && html`<button type="button" class="second" onClick=${close}>${say("cancel")}</button>`}</p>`
