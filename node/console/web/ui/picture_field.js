/* Chooses or removes the picture of an account or a community. */
import { html, useState } from "../preact.js"
import { Problem, call } from "../net/api.js"
import { confirmFirst } from "./dialog.js"
import { Face, complain, pictures, setPicture, tell } from "./parts.js"
import { say } from "../words.js"
import "../chat/chat_words.js"
import "./picture_words.js"

const SIDE_PX = 256

/** The middle of the image, scaled down because many download it. null: it is no image. */
export async function cropped(file, width = SIDE_PX, height = width) {
  const image = await createImageBitmap(file).catch(() => null)
  if (!image) return null
  const scale = Math.max(width / image.width, height / image.height)
  const wide = image.width * scale, high = image.height * scale
  const canvas = Object.assign(document.createElement("canvas"), { width, height })
  const draw = Object.assign(canvas.getContext("2d"), { imageSmoothingQuality: "high" })
  draw.drawImage(image, (width - wide) / 2, (height - high) / 2, wide, high)
  return new Promise(done => canvas.toBlob(done, "image/webp", 0.9)) // PNG where the browser writes no WebP
}

/** kind: profile or icon. */
export function PictureField({ id, name, kind }) {
  const [busy, setBusy] = useState(false), now = pictures.use().get(id)
  const upload = async file => {
    const square = await cropped(file)
    if (!square) return tell(say("notAPicture"))
    const stored = await call("POST", `/files?picture=${kind}&channel=${id}&name=${kind}`, square)
    setPicture(id, { file: stored.id, address: URL.createObjectURL(square) })
  }
  const choose = ({ target }) => {
    const [file] = target.files
    target.value = ""
    if (!file) return
    setBusy(true)
    upload(file).catch(complain).finally(() => setBusy(false))
  }
  const refused = problem =>
    Promise.reject(problem.status === 404 ? new Problem({ detail: say("notYourPicture") }) : problem)
  const remove = () => confirmFirst({ title: say("removeIt"), text: say("removePictureText", { name }),
    act: () => call("DELETE", "/files/" + now.file).then(() => setPicture(id, null), refused) })
  return html`<p class="buttons picture"><${Face} name=${name} id=${id} />
    <label class="second button">${say(busy ? "sending" : "choosePicture")}
      <input type="file" class="hidden" accept="image/*" disabled=${busy} onChange=${choose} /></label>
    ${now && html`<button type="button" class="second" onClick=${remove}>${say("removeIt")}</button>`}</p>`
}
