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

/** Counts the links that were followed to the present address, which the browser ignores. */
export const revisits = store(0)
const visit = hash => hash === location.hash && revisits.set(revisits.get() + 1)
addEventListener("click", ({ target }) => visit(target.closest?.("a")?.getAttribute("href")))

export function goTo(hash) {
  visit(hash)
  location.hash = hash
}
export const go = (...parts) => goTo(to(...parts))

/** go() for after a request, which may be slow: it goes nowhere if the user has left this page meanwhile. */
export function goLater() {
  const here = location.hash
  return (...parts) => { if (location.hash === here) go(...parts) }
}
