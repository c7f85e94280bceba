/* The texts of the bar for an unverified address, which is loaded on demand. */
import { learn } from "../words.js"

learn({
  addressUnverified: ["Verify your email address, so that you can reset a forgotten password.",
    "Vérifiez votre adresse e-mail pour pouvoir réinitialiser un mot de passe oublié."],
  resendOrCorrect: ["Resend or correct", "Renvoyer ou corriger"],
})
