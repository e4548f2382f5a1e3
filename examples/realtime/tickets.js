// The backend of a live ticket page. docs/live.md shows the first half of this code.
/// <reference types="node" />
import express from 'express';
import * as db from './db.js';
import { Herald } from 'herald-client/server';

const { GATEWAY_URL = '', GATEWAY_KEY = '' } = process.env;
const herald = new Herald({ url: GATEWAY_URL, apiKey: GATEWAY_KEY });

export const app = express.Router();

app.use('/client', express.static('node_modules/herald-client/dist'));

app.get('/tickets/:id', async (req, res) => {
  const { id } = req.params;
  const { userId } = req.session;
  res.set('Cache-Control', 'no-store');
  if (!userId || !await db.mayView(userId, id)) return res.sendStatus(403);

  const grant = await herald.changeLiveAccess({
    about: `ticket:${id}`, allow: [userId], viewers: true,
  }).catch(console.error);
  if (grant?.refused.length) return res.sendStatus(429);

  res.json({ granted: Boolean(grant), ticket: await db.loadTicket(id) });
});

/** @param {() => Promise<unknown>} request */
function tellHerald(request) {
  request().catch((error) => {
    console.error(error);
    if (error.retryable) setTimeout(tellHerald, 5000, request);
  });
}

/** @param {string} id @param {{ title?: string, status?: string }} changes */
async function updateTicket(id, changes) {
  const ticket = await db.saveTicket(id, changes);

  tellHerald(() => herald.updateLive({
    about: `ticket:${id}`, message: ticket, version: ticket.version,
  }));
}

/** @param {string} id @param {string} userId */
async function withdrawAccess(id, userId) {
  await db.removeMember(id, userId);
  tellHerald(() => herald.changeLiveAccess({ about: `ticket:${id}`, deny: [userId] }));
}

app.put('/tickets/:id', async (req, res) => {
  const { id } = req.params;
  const { userId } = req.session;
  if (!userId || !await db.mayView(userId, id)) return res.sendStatus(403);

  const { title, status } = req.body ?? {};
  const validTitle = typeof title === 'string' && title.length <= 200;
  if (!validTitle || !['', 'Open', 'Waiting', 'Solved'].includes(status)) return res.sendStatus(400);

  // An empty field keeps its value, which someone else may just have changed.
  await updateTicket(id, { ...title.trim() && { title }, ...status && { status } });
  res.sendStatus(204);
});

// Ana owns the ticket, and decides whether Bo may see it.
app.use('/tickets/17/members', (req, res, next) => req.session.userId === 'ana' ? next() : res.sendStatus(403));

app.put('/tickets/17/members/bo', async (_req, res) => {
  await db.addMember('17', 'bo');
  res.sendStatus(204);
});

app.delete('/tickets/17/members/bo', async (_req, res) => {
  await withdrawAccess('17', 'bo');
  tellHerald(() => herald.changeLiveAccess({ about: 'comments:17', deny: ['bo'] }));
  res.sendStatus(204);
});

export { herald, tellHerald };
