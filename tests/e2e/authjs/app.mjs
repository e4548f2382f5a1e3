// An app with Auth.js, around the lines of docs/login-cookies.md. It prints its port.
import {once} from 'node:events';
import Credentials from '@auth/express/providers/credentials';
import express from 'express';

export {ExpressAuth} from '@auth/express';

export const app = express();

export const options = {
  secret: 'Zq3v8Kp1Xw6Ty9Rb2Nd5Hj7Lm0Cf4Gs8', // only for tests
  trustHost: true,
  providers: [Credentials({authorize: ({name}) => ({id: 'ana', name})})],
};

export async function serve() {
  const server = app.listen(0, '127.0.0.1');
  await once(server, 'listening');
  process.stdout.write(`${server.address().port}\n`);
}
