// An identity provider at which Bo is always logged in, and agrees to whatever an app asks for. It prints its port.
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import Provider from 'oidc-provider';

const scope = 'publish sessions presence online broadcast timeline herald:support herald:sending';

const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const { port } = server.address();

const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });

const provider = new Provider(`http://127.0.0.1:${port}`, {
  jwks: { keys: [privateKey.export({ format: 'jwk' })] },
  cookies: { keys: ['a secret for the cookies'] },
  findAccount: (_, accountId) => ({ accountId, claims: () => ({ sub: accountId }) }),
  clients: [
    { client_id: 'web', client_secret: 'secret', redirect_uris: ['http://127.0.0.1/callback'] },
    ...['shop', 'billing'].map((id) => (
      { client_id: id, client_secret: 'secret', grant_types: ['client_credentials'], response_types: [], redirect_uris: [] }
    )),
  ],
  features: {
    devInteractions: { enabled: false },
    clientCredentials: { enabled: true },
    resourceIndicators: { getResourceServerInfo: (_, audience) => ({ scope, audience, accessTokenFormat: 'jwt' }) },
  },
});

async function logIn(req, res) {
  const { params } = await provider.interactionDetails(req, res);

  const grant = new provider.Grant({ accountId: 'bo', clientId: params.client_id });
  grant.addOIDCScope('openid');
  grant.addResourceScope(params.resource, scope);

  await provider.interactionFinished(req, res, { login: { accountId: 'bo' }, consent: { grantId: await grant.save() } });
}

const serve = provider.callback();
server.on('request', (req, res) => (req.url.startsWith('/interaction/') ? logIn(req, res) : serve(req, res)));

console.log(port);
console.info = () => {}; // the provider's notices about its defaults
