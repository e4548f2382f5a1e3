// Reports what a connected client and a resuming one see of 2,000 notifications without a bell.
import {Herald} from './dist/herald.js';

const {gateway, token} = await (await fetch('settings')).json();
const post = (path, body) => fetch(path, {method: 'POST', body: JSON.stringify(body)});

function connect(since) {
  const herald = new Herald(`${gateway}/ws`, {token: async () => token, since, store: false});
  const next = (type) => new Promise((resolve) => herald.addEventListener(type, resolve));
  const [open, last] = [next('open'), next('notification')];

  const events = [];
  herald.on('notification', ({message}) => events.push(message));
  herald.on('gap', () => events.push('gap'));
  herald.on('frame', ({type}) => ['update', 'recall'].includes(type) && events.push(type));

  async function report() {
    await last;
    const {items} = await herald.inbox({limit: 100});
    const seen = {events, unread: herald.unread, listed: items.length};
    herald.close();
    return seen;
  }

  return {open, report};
}

let since = 0;
for (let i = 0; i < 50; i++) since = await (await post('publish', {message: i})).json();

const connected = connect(since);
await connected.open;
await post('flood');
await post('publish', {message: 'Last'});
await post('report', [await connected.report(), await connect(since).report()]);
