/* Makes the thumbnail of an image that is being sent, so that readers need not download the image to see it. */
const WIDTH_PX = 768, HEIGHT_PX = 576 // twice what a message shows
const BYTES_MAX = 65536, SHARE = 4 // the server's limits
const ATTEMPTS = [[1, 0.75], [1, 0.5], [2 / 3, 0.5], [1 / 2, 0.4]] // [scale, quality]

/** Returns a JPEG; null if none is small enough. Rejects if the browser cannot read the image. */
export async function thumbnailOf(file) {
  const image = await createImageBitmap(file), fit = Math.min(1, WIDTH_PX / image.width, HEIGHT_PX / image.height)
  try {
    for (const [scale, quality] of ATTEMPTS) {
      const [width, height] = [image.width, image.height].map(side => Math.max(1, Math.round(side * fit * scale)))
      const canvas = Object.assign(document.createElement("canvas"), { width, height })
      const draw = Object.assign(canvas.getContext("2d"), { imageSmoothingQuality: "high", fillStyle: "white" })
      draw.fillRect(0, 0, width, height) // JPEG has no transparency
      draw.drawImage(image, 0, 0, width, height)
      const small = await new Promise(done => canvas.toBlob(done, "image/jpeg", quality))
      if (small.size <= Math.min(BYTES_MAX, file.size / SHARE)) return small
    }
    return null
  } finally {
    image.close()
  }
}
