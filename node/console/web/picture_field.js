/* Chooses or removes the picture of an account or a community. */
import { html, useState } from "./preact.js"
import { call } from "./api.js"
import { Face, complain, pictures, setPicture, tell } from "./parts.js"
import { say } from "./words.js"
import "./chat_words.js"

const SIDE_PX = 256

/** The middle of the image as a small square, because everybody who sees a message downloads it. */
async function squareOf(file) {
  const image = await createImageBitmap(file), side = Math.min(image.width, image.height)
  const canvas = Object.assign(document.createElement("canvas"), { width: SIDE_PX, height: SIDE_PX })
  const draw = Object.assign(canvas.getContext("2d"), { imageSmoothingQuality: "high" })
  draw.drawImage(image, (image.width - side) / 2, (image.height - side) / 2, side, side, 0, 0, SIDE_PX, SIDE_PX)
  return new Promise(done => canvas.toBlob(done, "image/webp", 0.9)) // PNG where the browser writes no WebP
}

/** kind: profile or icon. */
export function PictureField({ id, name, kind }) {
  const [busy, setBusy] = useState(false), now = pictures.use().get(id)
  const upload = async file => {
    const square = await squareOf(file).catch(() => null)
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
  const remove = () => call("DELETE", "/files/" + now.file).then(() => setPicture(id, null),
    problem => problem.status === 404 ? tell(say("notYourPicture")) : complain(problem))
  return html`<p class="buttons picture"><${Face} name=${name} id=${id} />
    <label class="second button">${say(busy ? "sending" : "choosePicture")}
      <input type="file" class="hidden" accept="image/*" disabled=${busy} onChange=${choose} /></label>
    ${now && html`<button type="button" class="second" onClick=${remove}>${say("removeIt")}</button>`}</p>`
}
