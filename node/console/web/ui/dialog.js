/* Modal dialogs, one at a time. */
import { html, useLayoutEffect, useRef } from "../preact.js"
import { Icon } from "./icons.js"
import { Unloaded, tell, useSubmit } from "./parts.js"
import { route } from "./route.js"
import { store } from "./store.js"
import { explain, say } from "../words.js"

const shown = store(null)
let serial = 0
route.hear(() => shown.get() && shown.set(null))

/** Shows <View close ...props /> under a title. */
export const openDialog = (title, View, props) => shown.set({ key: ++serial, title, View, props })

/** Waits for the import of a module, then calls its function `name`, which opens a dialog. */
export const openLater = (module, name, ...more) => module.then(found => found[name](...more), problem => {
  console.error(problem)
  openDialog("belfry", Unloaded, {})
})

function Dialog({ title, View, props }) {
  const box = useRef()
  useLayoutEffect(() => box.current.showModal(), [])
  const close = () => box.current?.close()
  return html`<dialog class="modal" ref=${box} aria-labelledby="dialog-title"
      onClose=${() => shown.get()?.props === props && shown.set(null)}>
    <h2 id="dialog-title" dir="auto">${title}</h2><${View} close=${close} ...${props} />
    <button type="button" class="quiet" aria-label=${say("close")} onClick=${close}><${Icon} name="close" /></button>
  </dialog>`
}

export function Dialogs() {
  const now = shown.use()
  return now && html`<${Dialog} ...${now} />`
}

/** A form in a dialog. Once act(fields, form) has succeeded it closes, unless it `stays`; a failure is shown. */
export function DialogForm({ act, button, danger, stays, close, children }) {
  const [busy, problem, submit] = useSubmit((fields, form) => act(fields, form).then(() => stays || close()))
  return html`<form onSubmit=${submit}>${children}
    ${problem && html`<p class="error" role="alert">${explain(problem)}</p>`}
    <p class="buttons"><button class=${danger ? "danger" : ""} disabled=${busy}>${button}</button>
      <button type="button" class="second" onClick=${close}>${say("cancel")}</button></p></form>`
}

/** Asks before something that cannot be undone. `done` is said only after act() has succeeded. */
export const confirmFirst = ({ title, text, button = title, act, done, children }) => openDialog(title, DialogForm, {
  button, danger: true, act: fields => act(fields).then(() => done && tell(done)),
  children: html`<p dir="auto">${text}</p>${children}`,
})
