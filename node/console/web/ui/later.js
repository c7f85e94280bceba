/* Views that few people open: their modules, texts and styles are loaded when somebody does. */
import { html, useEffect, useState } from "../preact.js"
import { Unloaded, Waiting } from "./parts.js"

/** Adds a style sheet. Wait for it, so that nothing is shown without. */
export const dress = name => new Promise(done => {
  document.head.append(Object.assign(document.createElement("link"), { rel: "stylesheet", href: new URL(name, import.meta.url), onload: done, onerror: done }))
})

/** Stands for the View of the module that load() imports. */
export const later = load => props => {
  const [module, setModule] = useState()
  useEffect(() => {
    load().then(setModule, problem => {
      console.error(problem)
      setModule(null)
    })
  }, [])
  return html`<${module ? module.View : module === null ? Unloaded : Waiting} ...${module && props} />`
}
