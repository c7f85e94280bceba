/* The texts of the event route, as words.js has them for all others. */
import { learn } from "../words.js"

learn({
  eventRoute: ["Events for your backend", "Événements pour votre backend"],
  routeTopic: ["Topic", "Topic"],
  routeHint: ["It receives these events of all users, so only bots and administrators may own or use it.",
    "Il reçoit ces événements de tous les utilisateurs : seuls les bots et les administrateurs peuvent l’utiliser."],
  routedEvents: ["Events", "Événements"],
  noRoutedEvent: ["Select at least one event.", "Choisissez au moins un événement."],
  setRoute: ["Route events", "Acheminer les événements"],
  stopRoute: ["Stop routing", "Arrêter l’acheminement"],
  stoppingRoute: ["Events that still wait for the topic are dropped.",
    "Les événements qui attendent encore le topic seront perdus."],
  routeChanged: ["Somebody else has changed the route, so nothing was done. The form now shows their change.",
    "Quelqu’un a modifié l’acheminement : rien n’a été fait. Le formulaire montre maintenant sa modification."],
  routeStopped: ["Events are no longer routed.", "Les événements ne sont plus acheminés."],
  routeCounts: ["Published: {published}, waiting: {waiting}, dropped: {dropped}.",
    "Publiés : {published}, en attente : {waiting}, perdus : {dropped}."],
  route_ok: ["Events are being published.", "Les événements sont publiés."],
  route_incomplete: ["The last change was interrupted. Repeat it.",
    "La dernière modification a été interrompue. Recommencez."],
  route_topic_missing: ["There is no such topic. Create it first.", "Ce topic n’existe pas. Créez-le d’abord."],
  route_topic_unsuitable: ["The topic must have one partition, and only bots and administrators may own or use it.",
    "Le topic doit avoir une seule partition, et être réservé aux bots et aux administrateurs."],
  route_topic_full: ["The topic is full.", "Le topic est plein."],
})
