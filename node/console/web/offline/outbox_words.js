/* The texts of the outbox's dialogs and the image viewer, which are loaded on demand. */
import { learn } from "../words.js"

learn({
  outboxTitle: ["Outbox", "Boîte d’envoi"],
  outboxEmpty: ["Everything has been sent.", "Tout a été envoyé."],
  stillWaiting: ["Waiting to be sent", "En attente d’envoi"],
  inDraft: ["Attached to a draft", "Joint à un brouillon"],
  conflictTheirs: ["saved version", "version enregistrée"],
  conflictMine: ["your version", "votre version"],
  conflictSeen: ["as you saw it", "version que vous avez vue"],
  keepBoth: ["Keep both", "Garder les deux"],
  keepMine: ["Use mine", "Utiliser la mienne"],
  keepTheirs: ["Keep the saved version", "Garder la version enregistrée"],
  removeAnyway: ["Remove anyway", "Supprimer quand même"],
  finishAnyway: ["Complete anyway", "Terminer quand même"],
  changeAnyway: ["Change anyway", "Modifier quand même"],
  openChannel: ["Open", "Ouvrir"],
  signOutUnsent: ["{n} item has not been sent. Signing out discards it.|" +
    "{n} items have not been sent. Signing out discards them.",
  "{n} élément n’a pas été envoyé. La déconnexion le supprime.|" +
    "{n} éléments n’ont pas été envoyés. La déconnexion les supprime."],
  imageViewer: ["Image", "Image"],
  previousImage: ["Previous", "Précédente"],
  nextImage: ["Next", "Suivante"],
  actualSize: ["Actual size", "Taille réelle"],
  fitImage: ["Fit to window", "Ajuster à la fenêtre"],
  downloadImage: ["Download", "Télécharger"],
})
