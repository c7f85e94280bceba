// Calls functions of the console without a browser: node reminder_logic.mjs FOLDER, with [[function, arguments], …] on
// stdin. `function` is source text, and sees the exports of the modules below.
import { readFileSync } from "node:fs"

Object.defineProperty(globalThis, "localStorage", { value: { getItem: () => null } })
Object.defineProperty(globalThis, "navigator", { value: { languages: ["en-GB"] } })
for (const name of ["dates", "quick", "quick_text", "repeat_rule", "reminder_changes"]) {
  Object.assign(globalThis, await import(`${process.argv[2]}/${name}.js`))
}
console.log(JSON.stringify(JSON.parse(readFileSync(0, "utf8")).map(([source, given]) => eval(source)(...given))))
