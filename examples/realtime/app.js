// An Express app whose sessions are in its own Redis. docs/real-time.md shows most of this code.
/// <reference types="node" />
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import { createClient } from 'redis';
import { app as comments } from './comments.js';
import { callHerald } from './herald.js';
import { app as tickets } from './tickets.js';

const redis = createClient({ url: process.env.SESSION_REDIS_URL });
redis.on('error', (error) => console.error('Redis:', error.message));
await redis.connect();

const week = 7 * 24 * 60 * 60;
const app = express();

app.set('trust proxy', 'loopback');
app.use(express.static('public'), express.json());
app.use(session({
  store: new RedisStore({ client: redis }),
  secret: String(process.env.SESSION_SECRET),
  resave: false,
  saveUninitialized: false,
  cookie: { maxAge: week * 1000, sameSite: 'lax', secure: 'auto' },
}));

/** @param {express.Request} req @param {string} userId */
async function logIn(req, userId) {
  await promisify(req.session.regenerate).call(req.session);
  await redis.sAdd(`user-sessions:${userId}`, req.sessionID);
  req.session.userId = userId;
}

/** @param {string} userId */
async function logOutEverywhere(userId) {
  for (const id of await redis.sMembers(`user-sessions:${userId}`)) {
    await redis.del(`sess:${id}`);
    await redis.sRem(`user-sessions:${userId}`, id);
  }

  await callHerald(`/users/${encodeURIComponent(userId)}/logout`);
}

/** The users whose series is being sent. A second click must not mix another one into it. */
const receiving = new Set();

/** @param {string} userId */
async function sendSeries(userId) {
  if (receiving.has(userId)) return;

  const series = randomUUID();
  receiving.add(userId);

  try {
    for (let number = 1; number <= 30; number++) {
      await sleep(500);

      const message = { title: `Notification ${number} of 30`, number };
      await callHerald('/notify', { userId, message }, `${series}-${number}`);
    }
  } finally {
    receiving.delete(userId);
  }
}

app.use(tickets, comments);

// Anyone can log in as Ana or Bo. Your app checks a password here.
app.post('/login', async (req, res) => {
  await logIn(req, req.body?.userId === 'bo' ? 'bo' : 'ana');
  res.sendStatus(204);
});

app.post('/send', (req, res) => {
  const { userId } = req.session;
  if (userId) sendSeries(userId).catch(console.error);

  res.sendStatus(userId ? 202 : 401);
});

app.post('/logout-everywhere', async (req, res) => {
  const { userId } = req.session;
  if (userId) await logOutEverywhere(userId);

  res.sendStatus(204);
});

app.listen(Number(process.env.PORT ?? 4000), '127.0.0.1');
