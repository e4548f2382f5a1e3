// A live ticket, as docs/live.md shows it.
// @ts-expect-error The app serves this file from the package.
import { Herald } from '/client/herald.js';

/** @type {(id: string) => any} */
const $ = (id) => document.getElementById(id);
/** @type {import('../../../web/client/src/herald.js').Herald} */
const herald = new Herald('/herald');
let version = 0;

/** @param {any} ticket */
function show(ticket) {
  if (ticket.version < version) return;

  version = ticket.version;
  $('ticket').textContent = `${ticket.status}: ${ticket.title}`;
}

/** @param {{ signal: AbortSignal }} request */
async function load({ signal }) {
  const response = await fetch('/tickets/17', { signal });
  if (!response.ok) return response;

  const { granted, ticket } = await response.json();
  show(ticket);
  if (!granted) throw new Error('No grant yet');
}

function hide() {
  version = 0;
  $('ticket').textContent = 'This ticket is not available.';
  $('viewers').textContent = '';
}

const watch = () => herald.live('ticket:17', ({ message }) => message && show(message), {
  renew: load,
  refetch: true,
  denied: hide,
  viewers: ({ users }) => {
    $('viewers').textContent = `Viewing: ${users.join(', ')}`;
  },
});

/** @type {(() => void) | undefined} */
let stop = watch();
const resume = () => { stop ??= watch(); };

function leave() {
  stop?.();
  stop = undefined;
  hide();
}

herald.on('clear', leave);
herald.on('open', resume);
addEventListener('pagehide', leave);
addEventListener('pageshow', resume);

export { herald };
