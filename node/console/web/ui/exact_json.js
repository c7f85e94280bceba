/* JSON whose numbers stay as they were written. */

/** For JSON.parse: a number that a double would change keeps its text, which JSON.stringify writes again. Browsers
 * without JSON.rawJSON round it. */
export const keepDigits = (key, value, context) =>
  typeof value === "number" && JSON.rawJSON && String(value) !== context.source ? JSON.rawJSON(context.source) : value

/** Whether a double might not hold a number in this text. */
export const mayRound = text => /[\d.]{16}|\de[+-]?\d/i.test(text.replace(/"(?:[^"\\]|\\.)*"/g, ""))
