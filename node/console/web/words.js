/* All texts of the console, each in English and French: say(KEY). {n} and other names in braces are put in; where a text
 * counts something, "one|many" has both forms. tools/rules checks that each text exists and is used. */

const LANGUAGES = ["en", "fr"]
export const language = LANGUAGES.find(code => code === localStorage.getItem("belfry.language")) ??
  navigator.languages.map(name => name.slice(0, 2)).find(code => LANGUAGES.includes(code)) ?? "en"

/** With the habits of the reader's country, such as 24 hours. */
export const locale = navigator.languages.find(name => name.startsWith(language)) ?? language

export function speak(code) {
  localStorage.setItem("belfry.language", code)
  location.reload()
}

const WORDS = {
  // everywhere
  skip: ["Skip to the content", "Aller au contenu"],
  places: ["Sections", "Rubriques"],
  loading: ["Loading…", "Chargement…"],
  unreached: ["Cannot reach belfry. Retrying…", "belfry est injoignable. Nouvelle tentative…"],
  broken: ["Something went wrong in this view.", "Une erreur s’est produite dans cette vue."],
  unloaded: ["Part of this page failed to load.", "Une partie de cette page n’a pas pu être chargée."],
  tryAgain: ["Try again", "Réessayer"],
  undo: ["Undo", "Annuler"],
  close: ["Close", "Fermer"],
  cancel: ["Cancel", "Annuler"],
  save: ["Save", "Enregistrer"],
  saved: ["Saved.", "Enregistré."],
  edit: ["Edit", "Modifier"],
  delete: ["Delete", "Supprimer"],
  deleted: ["Deleted.", "Supprimé."],
  create: ["Create", "Créer"],
  change: ["Change", "Changer"],
  end: ["Revoke", "Révoquer"],
  add: ["Add", "Ajouter"],
  back: ["Back", "Retour"],
  more: ["More", "Plus"],
  showMore: ["Show more", "En afficher plus"],
  showAll: ["Show all", "Tout afficher"],
  name: ["Name", "Nom"],
  unread: ["{n} unread", "{n} non lu|{n} non lus"],

  search: ["Search", "Rechercher"],
  find: ["Find", "Chercher"],
  nothingFound: ["No results.", "Aucun résultat."],
  searchWords: ["Search for one to eight words.", "Cherchez un à huit mots."],
  share: ["Share…", "Partager…"],
  jump: ["Go to…", "Aller à…"],
  remindMe: ["Remind me: {text}", "Me rappeler : {text}"],
  reminderMade: ["New reminder: {title}", "Nouveau rappel : {title}"],
  personNamed: ["User {name}", "Utilisateur {name}"],

  // the door
  lead: ["Reminders, conversations and communities, on your own servers.", "Rappels, conversations et communautés, sur vos propres serveurs."],
  leadInvited: ["You have been invited. Create an account to join.", "Vous avez reçu une invitation. Créez un compte pour l’accepter."],
  signUp: ["Create an account", "Créer un compte"],
  signIn: ["Sign in", "Se connecter"],
  haveAccount: ["Already have an account?", "Vous avez déjà un compte ?"],
  noAccount: ["New here?", "Nouveau ici ?"],
  username: ["Username", "Nom d’utilisateur"],
  email: ["Email", "E-mail"],
  emailIfWanted: ["Email (optional)", "E-mail (facultatif)"],
  emailHint: ["Used to reset your password.", "Sert à réinitialiser votre mot de passe."],
  password: ["Password", "Mot de passe"],
  forgot: ["Forgot your password?", "Mot de passe oublié ?"],
  sendMail: ["Send reset link", "Envoyer le lien"],
  mailSent: ["If an account has this address, an email is on its way.", "Si un compte a cette adresse, un e-mail est en route."],
  noMails: ["This server does not send email. Ask an administrator for a reset link.",
    "Ce serveur n’envoie pas d’e-mails. Demandez un lien de réinitialisation à un administrateur."],
  passwordHint: ["At least 8 characters.", "Au moins 8 caractères."],
  login: ["Username or email", "Nom d’utilisateur ou e-mail"],
  code: ["Code", "Code"],
  codeHint: ["From your authenticator app, or a recovery code.", "De votre application d’authentification, ou un code de secours."],
  signupCode: ["Invitation code", "Code d’invitation"],
  signInBy: ["Sign in with {name}", "Se connecter avec {name}"],
  passwordOf: ["Use my {name} password", "Utiliser mon mot de passe {name}"],
  notSignedIn: ["Sign-in failed. Try again.", "La connexion n’a pas abouti. Réessayez."],
  forPrograms: ["API reference", "Référence de l’API"],
  status: ["Node status", "État du nœud"],

  // reminders
  reminders: ["Reminders", "Rappels"],
  newReminder: ["New reminder", "Nouveau rappel"],
  newReminderExample: ["Call Mum tomorrow at 18:00", "Appeler maman demain à 18h"],
  noReminders: ["No reminders.", "Aucun rappel."],
  noRemindersNext: ["Type a reminder above, such as “Water the plants every Friday”.",
    "Saisissez un rappel ci-dessus, par exemple « Arroser les plantes chaque vendredi »."],
  overdue: ["Overdue", "En retard"],
  today: ["Today", "Aujourd’hui"],
  thisWeek: ["Upcoming", "À venir"],
  later: ["Later", "Plus tard"],
  noDate: ["No date", "Sans date"],
  finish: ["Done: {title}", "Fait : {title}"],
  done: ["Done.", "C’est fait."],
  doneNext: ["Done. Next: {when}.", "C’est fait. Prochaine fois : {when}."],
  showDone: ["Show completed", "Afficher les rappels terminés"],
  hideDone: ["Hide completed", "Masquer les rappels terminés"],
  nothingDone: ["No completed reminders.", "Aucun rappel terminé."],
  putOff: ["Snooze", "Reporter"],
  in10Minutes: ["In 10 minutes", "Dans 10 minutes"],
  in1Hour: ["In an hour", "Dans une heure"],
  tomorrowMorning: ["Tomorrow", "Demain"],
  inAWeek: ["In a week", "Dans une semaine"],
  what: ["Title", "Titre"],
  day: ["Date", "Date"],
  time: ["Time", "Heure"],
  repeat: ["Repeat", "Répéter"],
  note: ["Note", "Note"],
  never: ["Never", "Jamais"],
  repeats: ["repeats", "se répète"],
  everyWeekday: ["every weekday", "chaque jour ouvré"],
  everyOn: ["{every} on {days}", "{every}, {days}"],
  every_hour: ["every hour|every {n} hours", "chaque heure|toutes les {n} heures"],
  every_day: ["every day|every {n} days", "chaque jour|tous les {n} jours"],
  every_week: ["every week|every {n} weeks", "chaque semaine|toutes les {n} semaines"],
  every_month: ["every month|every {n} months", "chaque mois|tous les {n} mois"],
  every_year: ["every year|every {n} years", "chaque année|tous les {n} ans"],
  ringsAt: ["alert at {time}", "alerte à {time}"],
  mayRing: ["Get a notification when a reminder is due.", "Recevez une notification à l’échéance d’un rappel."],
  allow: ["Allow notifications", "Autoriser les notifications"],
  isDue: ["Due now.", "C’est l’heure."],

  // conversations
  talks: ["Chats", "Discussions"],
  talkTo: ["Write to", "Écrire à"],
  talkToExample: ["ada, bob", "ada, bob"],
  begin: ["Start", "Commencer"],
  inviteFriend: ["Invite a friend", "Inviter un ami"],
  inviteFriendHint: ["Send your friend this link. It opens a chat with you, even if they have no account yet.",
    "Envoyez ce lien à votre ami. Il ouvre une discussion avec vous, même sans compte existant."],
  wantsToTalk: ["invites you to chat.", "vous invite à discuter."],
  chatTogether: ["Start chatting", "Commencer à discuter"],
  noSuchFriend: ["User not found. Invite your friend below.", "Utilisateur introuvable. Invitez votre ami ci-dessous."],
  mentions: ["Mentions", "Mentions"],
  noMentions: ["No mentions or replies yet.", "Aucune mention ni réponse pour l’instant."],
  noTalks: ["No chats yet.", "Pas encore de discussion."],
  noTalksNext: ["Enter a username and write the first message.", "Saisissez un nom d’utilisateur et écrivez le premier message."],
  chooseTalk: ["Choose a chat.", "Choisissez une discussion."],
  mayTell: ["Get a notification for new messages.", "Recevez une notification pour les nouveaux messages."],
  online: ["online", "en ligne"],
  messages: ["Messages", "Messages"],
  noMessages: ["No messages yet.", "Pas encore de message."],
  noMessagesNext: ["Write the first one below.", "Écrivez le premier ci-dessous."],
  write: ["Write a message", "Écrire un message"],
  send: ["Send", "Envoyer"],
  sending: ["Uploading…", "Envoi du fichier…"],
  attach: ["Attach a file", "Joindre un fichier"],
  remove: ["Remove {name}", "Retirer {name}"],
  reply: ["Reply", "Répondre"],
  pin: ["Pin", "Épingler"],
  unpin: ["Unpin", "Désépingler"],
  pinned: ["pinned", "épinglé"],
  pins: ["Pinned messages", "Messages épinglés"],
  noPins: ["No pinned messages.", "Aucun message épinglé."],
  hide: ["Hide from others", "Masquer aux autres"],
  unhide: ["Unhide", "Ne plus masquer"],
  hidden: ["hidden from others", "masqué aux autres"],
  show: ["Jump to message", "Aller au message"],
  toNewest: ["Jump to latest", "Aller aux plus récents"],
  people: ["Users", "Utilisateurs"],
  tellAll: ["Notify: all messages", "Notifications : tous les messages"],
  tellMentions: ["Notify: mentions only", "Notifications : mentions uniquement"],
  tellNothing: ["Mute notifications", "Désactiver les notifications"],
  react: ["React", "Réagir"],
  earlier: ["an earlier message", "un message précédent"],
  edited: ["edited", "modifié"],
  new: ["New", "Nouveau"],
  typing: ["{names} is typing…", "{names} écrit…"],
  readOnly: ["You do not have permission to post here.", "Vous n’avez pas la permission d’écrire ici."],
  somebody: ["someone", "quelqu’un"],
  deletedUser: ["deleted account", "compte supprimé"],

  // posts
  home: ["Home", "Accueil"],
  following: ["Following", "Abonnements"],
  everybody: ["Everyone", "Tout le monde"],
  whatIsNew: ["What is new?", "Quoi de neuf ?"],
  publish: ["Publish", "Publier"],
  noPosts: ["No posts yet.", "Pas encore de message."],
  noPostsNext: ["Write one, or find users to follow under “Everyone”.",
    "Écrivez-en un, ou trouvez des utilisateurs à suivre sous « Tout le monde »."],
  findPerson: ["Find a user", "Rechercher un utilisateur"],
  follow: ["Follow", "Suivre"],
  unfollow: ["Unfollow", "Ne plus suivre"],
  follows: ["{n} following", "{n} abonnement|{n} abonnements"],
  followers: ["{n} follower|{n} followers", "{n} abonné|{n} abonnés"],
  followsYou: ["follows you", "vous suit"],
  noSuchUser: ["User not found.", "Utilisateur introuvable."],
  block: ["Block", "Bloquer"],
  unblock: ["Unblock", "Débloquer"],
  blocked: ["{name} is blocked.", "Vous avez bloqué {name}."],
  blockedPeople: ["Blocked users", "Utilisateurs bloqués"],
  talk: ["Message", "Message"],

  // communities
  spaces: ["Communities", "Communautés"],
  newSpace: ["New community", "Nouvelle communauté"],
  publicSpace: ["Public: anyone can find and join it", "Publique : tout le monde peut la trouver et la rejoindre"],
  noSpaces: ["You have not joined a community yet.", "Vous n’êtes dans aucune communauté."],
  noSpacesNext: ["Create one below and invite your friends, or open an invitation link.",
    "Créez-en une ci-dessous et invitez vos amis, ou ouvrez un lien d’invitation."],
  general: ["general", "général"],
  discover: ["Discover", "Découvrir"],
  memberCount: ["{n} member|{n} members", "{n} membre|{n} membres"],
  members: ["Members", "Membres"],
  voiceChannel: ["Voice channel", "Canal vocal"],
  join: ["Join", "Rejoindre"],
  leave: ["Leave", "Quitter"],
  invite: ["Invite", "Inviter"],
  invitation: ["Share this invitation link.", "Partagez ce lien d’invitation."],
  noInvitation: ["This invitation is no longer valid.", "Cette invitation n’est plus valable."],
  newChannel: ["New channel", "Nouveau canal"],
  noChannels: ["Choose a channel.", "Choisissez un canal."],
  rename: ["Rename channel", "Renommer le canal"],
  deleteChannel: ["Delete channel", "Supprimer le canal"],
  left: ["You left the community.", "Vous avez quitté la communauté."],
  findMember: ["Find a member", "Trouver un membre"],
  moreMembers: ["Type the start of a name to find more members.", "Saisissez le début d’un nom pour trouver d’autres membres."],
  owner: ["owner", "propriétaire"],
  throwOut: ["Remove", "Exclure"],
  thrownOut: ["{name} was removed.", "{name} a été exclu."],
  ban: ["Ban", "Bannir"],
  banned: ["{name} was banned.", "{name} a été banni."],
  settings: ["Settings", "Paramètres"],
  description: ["Description", "Description"],
  roles: ["Roles", "Rôles"],
  newRole: ["New role", "Nouveau rôle"],
  allMembers: ["All members", "Tous les membres"],
  rights: ["Permissions", "Permissions"],
  may_all: ["Administrator", "Administrateur"],
  may_change: ["Manage community", "Gérer la communauté"],
  may_roles: ["Manage roles", "Gérer les rôles"],
  may_invite: ["Create invitations", "Créer des invitations"],
  may_channels: ["Manage channels", "Gérer les canaux"],
  may_view: ["View channels", "Voir les canaux"],
  may_write: ["Send messages", "Envoyer des messages"],
  may_attach: ["Attach files", "Joindre des fichiers"],
  may_react: ["Add reactions", "Ajouter des réactions"],
  may_everyone: ["Mention @everyone", "Mentionner @everyone"],
  may_messages: ["Delete, hide and pin others’ messages", "Supprimer, masquer et épingler les messages des autres"],
  may_ban: ["Remove and ban members", "Exclure et bannir des membres"],
  invitations: ["Invitations", "Invitations"],
  noInvitations: ["No active invitations.", "Aucune invitation active."],
  invitationUsed: ["created: {when}, used {n} time|created: {when}, used {n} times", "créée : {when}, utilisée {n} fois"],
  ended: ["Revoked.", "Révocation effectuée."],
  bans: ["Banned users", "Utilisateurs bannis"],
  noBans: ["No banned users.", "Aucun utilisateur banni."],
  letIn: ["Unban", "Débannir"],

  // the own account
  me: ["Account", "Compte"],
  programs: ["Your scripts", "Vos scripts"],
  profile: ["Profile", "Profil"],
  myPosts: ["my posts", "mes messages"],
  firstName: ["First name", "Prénom"],
  lastName: ["Last name", "Nom"],
  oldPassword: ["Current password", "Mot de passe actuel"],
  newPassword: ["New password", "Nouveau mot de passe"],
  wrongPassword: ["Incorrect password.", "Mot de passe incorrect."],
  passwordChanged: ["Password changed. Other devices must sign in again.",
    "Mot de passe modifié. Les autres appareils doivent se reconnecter."],
  sessions: ["Active sessions", "Sessions actives"],
  lastUsed: ["last used: {when}", "dernière utilisation : {when}"],
  signOut: ["Sign out", "Se déconnecter"],
  signOutEverywhere: ["Sign out everywhere", "Se déconnecter partout"],
  newEmail: ["New email", "Nouvel e-mail"],
  noEmail: ["None yet.", "Aucun pour l’instant."],
  notVerified: ["Not verified. Open the link in the verification email.", "Non vérifiée. Ouvrez le lien de l’e-mail de vérification."],
  verifyAgain: ["Resend email", "Renvoyer l’e-mail"],
  verifySent: ["Verification email sent.", "E-mail de vérification envoyé."],
  remindByMail: ["Also send me reminders by email", "M’envoyer aussi les rappels par e-mail"],
  secondFactor: ["Two-factor authentication", "Authentification à deux facteurs"],
  secondFactorHint: ["Signing in also requires a code from an authenticator app, so a stolen password is not enough.",
    "La connexion demande aussi un code d’une application d’authentification : un mot de passe volé ne suffit pas."],
  secondFactorOn: ["Enabled. {n} recovery code left.|Enabled. {n} recovery codes left.",
    "Activée. Il reste {n} code de secours.|Activée. Il reste {n} codes de secours."],
  turnOn: ["Turn on", "Activer"],
  turnOff: ["Turn off", "Désactiver"],
  goOn: ["Continue", "Continuer"],
  scan: ["Scan this QR code with an authenticator app.", "Scannez ce code QR avec une application d’authentification."],
  qr: ["QR code for the authenticator app", "Code QR pour l’application d’authentification"],
  openApp: ["Open the app on this device", "Ouvrir l’application de cet appareil"],
  orType: ["or enter this key in the app:", "ou saisissez cette clé dans l’application :"],
  firstCode: ["Code from the app", "Code de l’application"],
  wrongCode: ["The code is incorrect or has expired.", "Le code est incorrect ou a expiré."],
  newCodes: ["New recovery codes", "Nouveaux codes de secours"],
  recoveryHint: ["If you lose your phone, each of these codes signs you in once. Store them safely: they will not be shown again.",
    "Si vous perdez votre téléphone, chacun de ces codes permet de vous connecter une fois. Gardez-les en lieu sûr : ils ne seront plus affichés."],
  noted: ["I have saved it", "C’est noté"],
  copy: ["Copy", "Copier"],
  copied: ["Copied.", "Copié."],
  shownOnce: ["Enter this password in the app. It will not be shown again.",
    "Saisissez ce mot de passe dans l’application. Il ne sera plus affiché."],
  appPasswords: ["App passwords", "Mots de passe d’application"],
  appPasswordsHint: ["For apps that do not support two-factor authentication.",
    "Pour les applications sans authentification à deux facteurs."],
  newAppPassword: ["New app password", "Nouveau mot de passe d’application"],
  appName: ["App name", "Nom de l’application"],
  yourData: ["Your data", "Vos données"],
  yourDataHint: ["Download all your data as one file, or delete your account.",
    "Téléchargez toutes vos données en un fichier, ou supprimez votre compte."],
  takeAlong: ["Download my data", "Télécharger mes données"],
  endAccount: ["Delete my account", "Supprimer mon compte"],
  deletingAccount: ["Your account and all its data are being deleted.", "Votre compte et toutes ses données vont être supprimés."],
  calendar: ["Calendar feed", "Flux d’agenda"],
  calendarHint: ["Calendar apps can subscribe to this link. Anyone with the link can read your reminders.",
    "Les agendas peuvent s’abonner à ce lien. Toute personne qui a le lien peut lire vos rappels."],
  makeAddress: ["Create link", "Créer un lien"],
  language: ["Language", "Langue"],
}

/* Why something did not work, by the code of the refusal (docs/reference/errors.md). */
const PROBLEMS = {
  unreachable: ["Cannot reach belfry. Try again in a moment.", "belfry est injoignable. Réessayez dans un instant."],
  unauthorized: ["Your session has expired. Sign in again.", "Votre session a expiré. Reconnectez-vous."],
  invalid_refresh_token: ["Your session has expired. Sign in again.", "Votre session a expiré. Reconnectez-vous."],
  invalid_credentials: ["Incorrect username or password.", "Nom d’utilisateur ou mot de passe incorrect."],
  invalid_code: ["The code is incorrect or has expired.", "Le code est incorrect ou a expiré."],
  username_taken: ["This username is taken.", "Ce nom d’utilisateur est déjà pris."],
  email_taken: ["An account with this email address already exists.", "Un compte avec cette adresse e-mail existe déjà."],
  signup_closed: ["Sign-up is closed. Ask an administrator for an account.",
    "Les inscriptions sont fermées. Demandez un compte à un administrateur."],
  invitation_required: ["Sign-up requires an invitation. Ask an administrator for one.",
    "Il faut une invitation pour s’inscrire ici. Demandez-en une à un administrateur."],
  invalid_invitation: ["This invitation is no longer valid.", "Cette invitation n’est plus valable."],
  account_disabled: ["An administrator has disabled this account.", "Un administrateur a désactivé ce compte."],
  rate_limited: ["Too many attempts. Try again later.", "Trop de tentatives. Réessayez plus tard."],
  forbidden: ["You do not have permission to do this.", "Vous n’avez pas la permission de faire cela."],
  not_found: ["Not found, or you do not have access.", "Introuvable, ou vous n’y avez pas accès."],
  too_large: ["This is too large.", "C’est trop volumineux."],
  space_full: ["This community has reached its quota. An administrator can raise it.",
    "Cette communauté a atteint son quota. Un administrateur peut l’augmenter."],
  limit_reached: ["A limit has been reached.", "Une limite est atteinte."],
  invalid_fields: ["Some fields are not valid.", "Certains champs ne sont pas valides."],
  disk_full: ["The server’s disk is full. Contact an administrator.", "Le disque du serveur est plein. Contactez un administrateur."],
  // of single fields
  required: ["This field is required.", "Ce champ est obligatoire."],
  too_short: ["This is too short.", "C’est trop court."],
  too_long: ["This is too long.", "C’est trop long."],
  not_a_username: ["A username cannot contain @ or /.", "Un nom d’utilisateur ne peut contenir ni @ ni /."],
  reserved_username: ["This username is reserved.", "Ce nom d’utilisateur est réservé."],
  not_an_email: ["Enter a valid email address.", "Saisissez une adresse e-mail valide."],
}

/** Adds the texts of views that only some users load. */
export const learn = texts => Object.assign(WORDS, texts)

const choose = texts => texts[LANGUAGES.indexOf(language)]
const isOne = n => language === "fr" ? n < 2 : n === 1

export function say(key, values = {}) {
  const [one, many = one] = choose(WORDS[key]).split("|")
  return (isOne(values.n) ? one : many).replace(/\{(\w+)\}/g, (all, name) => values[name] ?? all)
}

let conjunction // made when it is needed: the first format of a page is slow, and the door needs none
/** "Ada, Bob and Eve" */
export const list = names => (conjunction ??= new Intl.ListFormat(locale, { type: "conjunction" })).format(names)

const LIMITS = ["limit_reached", "space_full", "too_large", "too_long"]

/** The text for a code. The server's detail of a limit names the number, but exists only in English. */
function inWords(code, { detail, title }) {
  const text = choose(PROBLEMS[code])
  if (!LIMITS.includes(code) || !detail || detail === title) return text
  return language === "en" ? detail : `${text} (${detail})`
}

/** A refused call in words. */
export function explain(problem) {
  const [first] = problem.errors ?? []
  if (PROBLEMS[first?.code]) return inWords(first.code, first)
  const code = problem.retryable && problem.status >= 500 && problem.code !== "disk_full" ? "unreachable" : problem.code
  return PROBLEMS[code] ? inWords(code, problem) : problem.message
}

/** What is wrong with one field; null: nothing. */
export function explainField(problem, name) {
  const error = problem?.errors?.find(one => one.pointer === "/" + name)
  if (!error) return null
  if (error.code === "too_short" && (name === "password" || name === "new")) return say("passwordHint")
  return PROBLEMS[error.code] ? inWords(error.code, error) : error.detail
}
