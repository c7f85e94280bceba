/* The texts of ringing.js and notifications.js, as words.js has them for all others. */
import { learn } from "./words.js"

learn({
  ringingReminders: ["Reminders that are due", "Rappels arrivés à échéance"],
  ringingCount: ["{n} reminders are due", "{n} rappels sont arrivés à échéance"],
  ringingFrom: ["assigned by {name}", "attribué par {name}"],
  ringingDone: ["Done", "Terminé"],
  ringingSnooze: ["Snooze 10 min", "Reporter de 10 min"],
  ringingDismiss: ["Dismiss", "Ignorer"],
  pushTitle: ["Notifications", "Notifications"],
  pushSwitch: ["Notify me on this device of reminders, direct messages and mentions",
    "M’avertir sur cet appareil des rappels, des messages directs et des mentions"],
  pushOn: ["They also arrive while belfry is closed.", "Elles arrivent aussi quand belfry est fermé."],
  pushUnsubscribed: ["They arrive only while belfry is open: this browser could not subscribe to push messages.",
    "Elles n’arrivent que si belfry est ouvert : ce navigateur n’a pas pu s’abonner aux messages push."],
  pushFailure: ["The last push message failed: {why}.", "Le dernier message push a échoué : {why}."],
  pushBlocked: ["This browser blocks notifications from belfry. Allow them in its site settings.",
    "Ce navigateur bloque les notifications de belfry. Autorisez-les dans ses paramètres du site."],
  pushInsecure: ["Browsers allow notifications only over HTTPS.",
    "Les navigateurs n’autorisent les notifications qu’en HTTPS."],
  pushUnsupported: ["This browser has no notifications. On an iPhone or iPad, add belfry to the Home Screen.",
    "Ce navigateur n’a pas de notifications. Sur un iPhone ou un iPad, ajoutez belfry à l’écran d’accueil."],
  pushOthers: ["Other devices", "Autres appareils"],
  pushSince: ["Subscribed: {when}", "Abonnement : {when}"],
  pushRemove: ["Remove", "Retirer"],
})
