// An app with Better Auth, around the lines of docs/login-cookies.md. It prints its port.
import {once} from 'node:events';
import {createServer} from 'node:http';
import {memoryAdapter} from 'better-auth/adapters/memory';
import {toNodeHandler} from 'better-auth/node';

export {betterAuth} from 'better-auth';

const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const {port} = server.address();

export const options = {
  baseURL: `http://127.0.0.1:${port}`,
  secret: 'Zq3v8Kp1Xw6Ty9Rb2Nd5Hj7Lm0Cf4Gs8', // only for tests
  database: memoryAdapter({user: [], session: [], account: [], verification: []}),
  emailAndPassword: {enabled: true},
  session: {cookieCache: {enabled: true}},
  telemetry: {enabled: false},
  logger: {level: 'error'},
};

export function serve(auth) {
  server.on('request', toNodeHandler(auth));
  process.stdout.write(`${port}\n`);
}
