import { useEffect, useState } from "../preact.js"

/** A value that several parts of the page show. A component that calls use() is drawn anew when the value changes; others hear() of it. */
export function store(value) {
  const listeners = new Set()
  const hear = tell => {
    listeners.add(tell)
    return () => listeners.delete(tell)
  }
  return {
    hear,
    get: () => value,
    set(next) {
      value = next
      for (const tell of [...listeners]) tell({})
    },
    use() {
      const seen = value, [, again] = useState()
      useEffect(() => {
        if (seen !== value) again({})
        return hear(again)
      }, [])
      return value
    },
  }
}
