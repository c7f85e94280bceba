/* The texts of the reminder editor, as words.js has them for all others. */
import { learn } from "./words.js"

const WORDS = {
  what: ["Title", "Titre"],
  day: ["Date", "Date"],
  time: ["Time", "Heure"],
  repeat: ["Repeat", "Répéter"],
  assignTo: ["Assign to", "Attribuer à"],
  incompleteDate: ["Complete or clear the date and time.", "Complétez ou effacez la date et l’heure."],
  changeSeries: ["Change a repeating reminder", "Modifier un rappel récurrent"],
  whichOccurrences: ["Move only this occurrence, or all from now on?",
    "Déplacer cette occurrence seule, ou toutes les suivantes aussi ?"],
  onlyWholeSeries: ["Adding or removing the time changes all occurrences.",
    "Ajouter ou retirer l’heure modifie toutes les occurrences."],
  countRestarts: ["For all, the {n} repetitions are counted again from here.",
    "Pour toutes, les {n} répétitions sont recomptées à partir d’ici."],
  thisOccurrence: ["Only this one", "Celle-ci seulement"],
  allOccurrences: ["All", "Toutes"],
}

learn(WORDS)
