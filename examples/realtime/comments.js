// The backend of a ticket's comments. The database keeps them, and a live list carries the new ones.
import express from 'express';
import * as db from './db.js';
import { herald, tellHerald } from './tickets.js';

export const app = express.Router();

app.get('/tickets/:id/comments', async (req, res) => {
  const { id } = req.params;
  const { userId } = req.session;
  res.set('Cache-Control', 'no-store');
  if (!userId || !await db.mayView(userId, id)) return res.sendStatus(403);

  // The comments are a resource of their own, because an update of the ticket replaces its list.
  const grant = await herald.changeLiveAccess({
    about: `comments:${id}`, allow: [userId],
  }).catch(console.error);
  if (grant?.refused.length) return res.sendStatus(429);

  res.json({ granted: Boolean(grant), comments: await db.loadComments(id) });
});

app.post('/tickets/:id/comments', async (req, res) => {
  const { id } = req.params;
  const { userId } = req.session;
  if (!userId || !await db.mayView(userId, id)) return res.sendStatus(403);

  const text = req.body?.text;
  if (typeof text !== 'string' || !text.trim() || text.length > 2000) return res.sendStatus(400);

  const comment = await db.saveComment(id, userId, text);
  tellHerald(() => herald.appendLive({
    about: `comments:${id}`, append: [comment], id: String(comment.id),
  }));

  res.status(201).json(comment);
});
