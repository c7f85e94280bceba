/* The texts of the lists of sessions, as words.js has them for all others. */
import { learn } from "../words.js"

const WORDS = {
  browserOn: ["{browser} on {system}", "{browser} sur {system}"],
  sessionExpired: ["expired, but still gets reminders", "expirée, mais reçoit encore les rappels"],
  thisSession: ["this device", "cet appareil"],
}

learn(WORDS)
