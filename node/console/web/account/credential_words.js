/* The texts of sign-in codes, identities and revoking access, as words.js has them for all others. */
import { learn } from "../words.js"

const WORDS = {
  sendCode: ["Send code", "Envoyer le code"],
  sendNewCode: ["Send a new code", "Envoyer un nouveau code"],
  useNewestCode: ["Use the code in the newest email.", "Utilisez le code du dernier e-mail."],
  codeSentTo: ["If {email} is the verified address of an account, a code is on its way. It works for ten minutes.",
    "Si {email} est l’adresse vérifiée d’un compte, un code est en route. Il est valable dix minutes."],
  emailedCode: ["Code from the email", "Code reçu par e-mail"],
  linkedIdentities: ["Single sign-on", "Authentification unique"],
  addressTaken: ["An account with this email address already exists.",
    "Un compte avec cette adresse e-mail existe déjà."],
  signInThenLink: ["Sign in to it above. Then link {name} under Security, which opens next.",
    "Connectez-vous ci-dessus. Associez ensuite {name} dans Sécurité, qui s’ouvrira."],
  notYourAccount: ["If that account is not yours, you can have a separate one. It starts empty.",
    "Si ce compte n’est pas le vôtre, vous pouvez en créer un autre. Il sera vide."],
  separateAccount: ["Create a separate account", "Créer un compte distinct"],
  linkHint: ["Link an identity, and it signs in to this account too.",
    "Associez une identité pour vous connecter aussi à ce compte avec elle."],
  linkIdentity: ["Link {name}", "Associer {name}"],
  confirmLink: ["Enter the password of this account to link {name}.",
    "Saisissez le mot de passe de ce compte pour associer {name}."],
  directoryLogin: ["Username at {name}", "Identifiant chez {name}"],
  directoryPassword: ["Password at {name}", "Mot de passe chez {name}"],
  linkRefused: ["The password is wrong, or the sign-in at {name} has expired. Try again, or cancel and start over.",
    "Le mot de passe est incorrect, ou la connexion à {name} a expiré. Réessayez, ou annulez et recommencez."],
  linkRefusedByDirectory: ["The username or one of the passwords is wrong.",
    "L’identifiant ou l’un des mots de passe est incorrect."],
  identityTaken: ["Another account has this identity. Sign in with it, and unlink it there or delete that account.",
    "Un autre compte a cette identité. Connectez-vous avec elle, puis dissociez-la ou supprimez ce compte."],
  identityLinked: ["{name} now signs in to this account.", "{name} donne maintenant accès à ce compte."],
  unlinkIdentity: ["Unlink", "Dissocier"],
  unlinkingIdentity: ["{name} will no longer sign in to this account.", "{name} ne donnera plus accès à ce compte."],
  lastIdentity: ["This is your only way to sign in.", "C’est votre seul moyen de connexion."],
  secureAccount: ["Secure your account", "Sécuriser votre compte"],
  secureAccountHint: ["If somebody else may have had access, end every way into your account but this one.",
    "Si une autre personne a pu accéder à votre compte, fermez tous les accès sauf celui-ci."],
  revokeAccess: ["Revoke all other access", "Révoquer tous les autres accès"],
  revokingAccess: ["This signs out your other devices. It deletes your API keys, app passwords, other linked " +
    "identities, calendar feed, webhooks, invitations, topic schedules, scripts and auto-reply. It cannot be undone.",
  "Vos autres appareils seront déconnectés. Vos clés d’API, mots de passe d’application, autres identités, flux de " +
    "calendrier, webhooks, invitations, planifications, scripts et réponse automatique seront supprimés pour de bon."],
  newPasswordIfKnown: ["Optional. Choose one if somebody else may know your password.",
    "Facultatif. Choisissez-en un si une autre personne peut connaître le vôtre."],
  accessRevoked: ["All other access is revoked.", "Tous les autres accès sont révoqués."],
}

learn(WORDS)
