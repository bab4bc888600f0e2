// Runs oidc-provider on loopback, and prints its issuer URL. It exits when its standard input closes.
//
// POST /token         the client credentials grant, with client_id=app and client_secret=secret. Further form fields: sub,
//                     claims (a JSON object), ttl (seconds; 600), audience (synap) and alg (RS256, PS256, ES256 or EdDSA)
// POST /test/rotate   signs with fresh keys; ?retire also withdraws the former keys
// POST /test/down     responds with 503 until /test/up
// GET  /test/fetches  the number of requests for the key set
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import Provider from 'oidc-provider';

const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const issuer = `http://127.0.0.1:${server.address().port}`;
console.info = console.error; // The library's notices must not precede the URL.

let keys = [];
let provider;
let isDown = false;
let fetches = 0;

function newKey(type, options) {
  return { ...generateKeyPairSync(type, options).privateKey.export({ format: 'jwk' }), kid: randomUUID(), use: 'sig' };
}

function rotate(formerKeys) {
  keys = [newKey('rsa', { modulusLength: 2048 }), newKey('ec', { namedCurve: 'P-256' }), newKey('ed25519'), ...formerKeys];
  provider = new Provider(issuer, {
    jwks: { keys },
    cookies: { keys: [randomUUID()] },
    clients: [
      {
        client_id: 'app',
        client_secret: 'secret',
        token_endpoint_auth_method: 'client_secret_post',
        grant_types: ['client_credentials'],
        response_types: [],
      },
    ],
    ttl: { ClientCredentials: ({ oidc }) => Number(oidc.body.ttl ?? 600) },
    features: {
      devInteractions: { enabled: false },
      clientCredentials: { enabled: true },
      resourceIndicators: {
        defaultResource: () => 'urn:synap',
        getResourceServerInfo: ({ oidc }) => ({
          scope: '',
          audience: oidc.body.audience ?? 'synap',
          accessTokenFormat: 'jwt',
          jwt: { sign: { alg: oidc.body.alg ?? 'RS256' } },
        }),
      },
    },
    formats: {
      customizers: {
        jwt: ({ oidc }, _, { payload }) => Object.assign(payload, { sub: oidc.body.sub }, JSON.parse(oidc.body.claims ?? '{}')),
      },
    },
  }).callback();
}

const controls = new Map([
  ['/test/rotate', () => rotate(keys)],
  ['/test/rotate?retire', () => rotate([])],
  ['/test/down', () => (isDown = true)],
  ['/test/up', () => (isDown = false)],
  ['/test/fetches', () => fetches],
]);

rotate([]);
server.on('request', (request, response) => {
  if (request.url === '/jwks') fetches++;
  if (controls.has(request.url)) response.end(String(controls.get(request.url)() ?? ''));
  else if (isDown) response.writeHead(503).end();
  else provider(request, response);
});
process.stdin.on('end', () => process.exit()).resume();
console.log(issuer);
