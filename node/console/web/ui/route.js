/* Where the user is: the part of the address behind "#/". The browser sends it to nobody. */
import { store } from "./store.js"

const read = () => location.hash.replace(/^#\/?/, "").split("/").filter(Boolean).map(part => {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
})

/** ["talks", "ID"] */
export const route = store(read())
addEventListener("hashchange", () => route.set(read()))

export const to = (...parts) => "#/" + parts.map(encodeURIComponent).join("/")
export const go = (...parts) => { location.hash = to(...parts) }
