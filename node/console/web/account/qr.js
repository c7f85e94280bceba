/* A text as a QR code. qrcode.js is npm's qrcode-generator, which is large: load this module on demand. */
import qrcode from "../qrcode.js"

qrcode.stringToBytes = qrcode.stringToBytesFuncs["UTF-8"]

/** Rows of dark (true) and light squares. Throws if the text has more than 2,953 bytes. */
export function qr(text) {
  const code = qrcode(0, "L")
  code.addData(text)
  code.make()
  const length = code.getModuleCount()
  return Array.from({ length }, (_, y) => Array.from({ length }, (_, x) => code.isDark(y, x)))
}
