/* What the browser keeps for one account in IndexedDB: the outbox, its files, and copies for offline use. Each key is
 * [account, table, name], and all but the owner's are erased. */
import { hasSession, keeper, user } from "../net/api.js"

const OPEN_MS = 20000
let opening = null

const open = () => opening ??= new Promise((done, failed) => {
  const request = indexedDB.open("belfry", 1)
  setTimeout(failed, OPEN_MS)
  request.onupgradeneeded = () => request.result.createObjectStore("local")
  request.onerror = () => failed(request.error)
  request.onsuccess = () => {
    const database = request.result
    database.onclose = database.onversionchange = () => {
      database.close()
      opening = null
    }
    done(database)
  }
})

async function transact(mode, work) {
  const transaction = (await open()).transaction("local", mode), request = work(transaction.objectStore("local"))
  return new Promise((done, failed) => {
    transaction.oncomplete = () => done(request?.result)
    transaction.onabort = () => failed(transaction.error)
  })
}

const range = (...prefix) => IDBKeyRange.bound(prefix, [...prefix, []])

/** A table of the signed-in user. Operations take effect in the order of their calls, and reject if storage fails. */
export function table(name) {
  const run = async (mode, work) => {
    const account = user.get().id
    if (!hasSession()) throw new Error("signed out")
    return transact(mode, rows => work(rows, id => [account, name, id], range(account, name)))
  }
  // An explicit commit also succeeds if the page is closed right now.
  const write = work => run("readwrite", (rows, ...keys) => {
    work(rows, ...keys)
    rows.transaction.commit?.()
  })
  return {
    get: id => run("readonly", (rows, key) => rows.get(key(id))),
    all: () => run("readonly", (rows, key, whole) => rows.getAll(whole)),
    names: () => run("readonly", (rows, key, whole) => rows.getAllKeys(whole)).then(keys => keys.map(key => key[2])),
    count: () => run("readonly", (rows, key, whole) => rows.count(whole)),
    put: (id, value) => write((rows, key) => rows.put(value, key(id))),
    remove: ids => write((rows, key) => ids.forEach(id => rows.delete(key(id)))),
    clear: () => write((rows, key, whole) => rows.delete(whole)),
    /** Does not bring back what another tab has removed. */
    update: (id, fields) => run("readwrite", (rows, key) => {
      rows.get(key(id)).onsuccess = ({ target }) => target.result && rows.put({ ...target.result, ...fields }, key(id))
    }),
  }
}

function prune() {
  const account = keeper()
  if (account === null) return
  transact("readwrite", rows => {
    rows.delete(IDBKeyRange.upperBound([account]))
    rows.delete(IDBKeyRange.lowerBound([account, []]))
    if (!hasSession()) rows.delete(range(account, "copies"))
    rows.transaction.commit?.()
  }).catch(() => {})
}
prune()
user.hear(prune)
