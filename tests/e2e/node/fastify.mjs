// What a Fastify app has before it adds the code of docs/sessions.md: a server, and a session store in Redis.
import Fastify from 'fastify';
import {RedisStore} from 'connect-redis';
import {createClient} from 'redis';

const client = await createClient({url: process.env.SESSION_REDIS_URL}).connect();

export const app = Fastify({trustProxy: '127.0.0.1'});
export const store = new RedisStore({client});

// @fastify/session 11.2 requires this of a store. A real one does it atomically.
store.compareAndSet = (id, generation, session, done) => store.get(id, (error, stored) => {
  if (error) return done(error);
  if (stored?.__fastifySessionMetadata.generation !== generation) {
    return done(Object.assign(new Error('the session has changed'), {code: 'ENOENT'}));
  }

  return store.set(id, session, done);
});

export async function serve(logIn) {
  app.post('/login', async (request) => {
    await logIn(request, 'ana');
    return {user: {id: 'ana'}};
  });
  app.post('/logout', async (request) => {
    await request.session.destroy();
    return {};
  });

  await app.listen({host: '127.0.0.1', port: 0});
  process.stdout.write(`${app.server.address().port}\n`);
}
