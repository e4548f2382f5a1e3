// An app with Auth.js, around the lines of docs/login-cookies.md. It prints its port.
import {once} from 'node:events';
import {ExpressAuth} from '@auth/express';
import Credentials from '@auth/express/providers/credentials';
import express from 'express';

export const app = express();

const options = {
  secret: process.env.AUTH_SECRET,
  trustHost: true,
  providers: [Credentials({authorize: ({name}) => ({id: 'ana', name})})],
  callbacks: {session: ({session, token}) => ({...session, user: {id: token.sub}})},
};

app.set('trust proxy', 'loopback');
app.use('/auth', ExpressAuth(options));

export async function serve() {
  const server = app.listen(0, '127.0.0.1');
  await once(server, 'listening');
  process.stdout.write(`${server.address().port}\n`);
}
