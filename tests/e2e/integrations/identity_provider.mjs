// An OpenID Connect provider for identity_test.py: oidc-provider, with its own forms for signing in. Who somebody is, and
// in which groups, stands in the file of the second argument, which may change at any time.
import { createRequire } from 'node:module'
import { readFileSync } from 'node:fs'

const [port, people, redirect, modules] = process.argv.slice(2)
const { Provider } = await import(createRequire(modules + '/x.js').resolve('oidc-provider'))
const provider = new Provider(`http://127.0.0.1:${port}`, {
  clients: [{ client_id: 'belfry', client_secret: 'a secret: of+ours', redirect_uris: [redirect], token_endpoint_auth_method: 'client_secret_basic' }],
  claims: { openid: ['sub'], profile: ['preferred_username', 'name', 'groups'], email: ['email', 'email_verified'] },
  pkce: { required: () => true },
  cookies: { keys: ['of a test'] },
  findAccount: (ctx, id) => ({ accountId: id, claims: () => ({ sub: id, ...JSON.parse(readFileSync(people))[id] }) }),
})
provider.listen(Number(port), '127.0.0.1', () => console.log('listens'))
