/* The texts of the lists of sessions, as words.js has them for all others. */
import { learn } from "../words.js"

const WORDS = {
  browserOn: ["{browser} on {system}", "{browser} sur {system}"],
  thisSession: ["this device", "cet appareil"],
}

learn(WORDS)
