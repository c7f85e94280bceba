/* The texts of the chat pipeline, as words.js has them for all others. */
import { learn } from "../words.js"

learn({
  chatPipeline: ["Chat pipeline", "Pipeline du chat"],
  pipelineTopics: ["Topics, in order", "Topics, dans l’ordre"],
  pipelineHint: ["Messages of the chat facade pass these topics first. Each needs a worker in the group “chat”.",
    "Les messages de la façade de chat passent par ces topics. Chacun a besoin d’un worker dans le groupe « chat »."],
  pipelineIncomplete: ["The last change was interrupted. Save again.",
    "La dernière modification a été interrompue. Enregistrez à nouveau."],
  pipelineStrict: ["Strict: refuse messages rather than bypass a stage",
    "Strict : refuser les messages plutôt que de contourner une étape"],
  stage: ["Stage", "Étape"],
  stageUnfinished: ["Unfinished", "Inachevés"],
  stageRemoved: ["Removed", "Retirée"],
  stageDelivery: ["Delivery", "Remise"],
  stageUnusable: ["Missing or unsuitable", "Absente ou inadaptée"],
  stageUnsuitable: ["“{topic}” is open to users, keeps acknowledged messages or has another group. Use a new name.",
    "« {topic} » est ouvert aux utilisateurs, garde les messages acquittés ou a un autre groupe. Changez de nom."],
  stagesInvalid: ["Enter up to 15 different topic names, separated by commas.",
    "Saisissez jusqu’à 15 noms de topics différents, séparés par des virgules."],
})
