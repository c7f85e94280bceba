/* The texts of the bar for a generated username, which is loaded on demand. */
import { learn } from "../words.js"

learn({
  usernameGenerated: ["Other users see a random name for you.", "Les autres voient un nom aléatoire pour vous."],
  chooseUsername: ["Choose a username", "Choisir un nom d’utilisateur"],
})
