/* Views that few people open: their modules, texts and styles are loaded when somebody does. */
import { html, useEffect, useState } from "../preact.js"
import { Unloaded, Waiting } from "./parts.js"

/** Adds a style sheet. Wait for it, so that nothing is shown without. */
export const dress = name => new Promise(done => {
  document.head.append(Object.assign(document.createElement("link"), { rel: "stylesheet", href: new URL(name, import.meta.url), onload: done, onerror: done }))
})

/** Stands for the View of the module that load() imports. Once its preload() has ended, it shows without a wait. */
export function later(load) {
  let preloaded
  function Later(props) {
    const [module, setModule] = useState(preloaded)
    useEffect(() => {
      if (module) return
      load().then(setModule, problem => {
        console.error(problem)
        setModule(null)
      })
    }, [])
    return html`<${module ? module.View : module === null ? Unloaded : Waiting} ...${module && props} />`
  }
  return Object.assign(Later, { preload: async () => { preloaded = await load() } })
}
