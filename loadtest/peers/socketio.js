// socket.io with its Redis adapter, with one socket.io room per user.
//
//   node socketio.js <host:port> <redis url> [true]
//
// With "true", it uses the Redis streams adapter, from which a client can recover what it has missed.
// Prints "ready" once it listens.
import { createServer } from 'node:http';
import { createAdapter } from '@socket.io/redis-adapter';
import { createAdapter as createStreamsAdapter } from '@socket.io/redis-streams-adapter';
import express from 'express';
import { Redis } from 'ioredis';
import { Server } from 'socket.io';

const [address, redisURL, streams] = process.argv.slice(2);
const [host, port] = address.split(':');

const publisher = new Redis(redisURL);
const options = streams === 'true' ?
  { adapter: createStreamsAdapter(publisher), connectionStateRecovery: {} } :
  { adapter: createAdapter(publisher, publisher.duplicate()) };

const app = express();
app.disable('x-powered-by');
app.use(express.json());
const server = createServer(app);
const io = new Server(server, { ...options, transports: ['websocket'], serveClient: false });

io.on('connection', (socket) => {
  const { userId } = socket.handshake.query;
  if (typeof userId !== 'string') return socket.disconnect(true);
  socket.join(`user:${userId}`);
});

app.post('/notify', (request, response) => {
  const { userId, message } = request.body;
  io.to(`user:${userId}`).emit('notification', message);
  response.json({ ok: true });
});

server.listen(Number(port), host, () => console.log('ready'));
