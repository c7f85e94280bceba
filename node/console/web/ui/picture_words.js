/* The texts for removing a picture or a banner, as words.js has them for all others. */
import { learn } from "../words.js"

const WORDS = {
  removePictureText: ["The picture of {name} is deleted.", "L’image de {name} sera supprimée."],
  removeBannerText: ["The banner of your profile is deleted.", "La bannière de votre profil sera supprimée."],
}

learn(WORDS)
