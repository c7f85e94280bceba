/* The current day. A view that says "today" uses it, to be drawn again after midnight. */
import { isoDay } from "./dates.js"
import { store } from "./store.js"

const CHECK_MS = 10000 // a single timer for midnight would stand still while the computer sleeps

export const today = store(isoDay(new Date()))
const check = () => today.get() === isoDay(new Date()) || today.set(isoDay(new Date()))
setInterval(check, CHECK_MS)
document.addEventListener("visibilitychange", check)
