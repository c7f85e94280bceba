/* The texts for inviting a user by email. */
import { learn } from "../words.js"

learn({
  inviteByEmail: ["Invite by email", "Inviter par e-mail"],
  inviteByEmailHint: ["Whoever reads this mailbox chooses the account’s password.",
    "La personne qui lit cette boîte choisit le mot de passe du compte."],
  inviteSend: ["Send invitation", "Envoyer l’invitation"],
  inviteSent: ["The invitation is on its way.", "L’invitation est en route."],
  inviteResend: ["Resend invitation", "Renvoyer l’invitation"],
  inviteRevoke: ["Revoke invitation", "Révoquer l’invitation"],
  inviteRevokeText: ["The link stops working, and the account {name} is deleted.",
    "Le lien cesse de fonctionner et le compte {name} est supprimé."],
  invitePending: ["invited", "invité"],
})
