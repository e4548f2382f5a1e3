// A small page of the demo: one more tab of a user. The page that opens it passes on its network,
// so that what is cut there is cut here.
import {Herald} from '/herald.js';

const {url, WebSocket, fetch} = globalThis.tab;
globalThis.fetch = fetch;

const count = document.createElement('strong');
const newest = document.createElement('span');
document.body.className = 'tab';
document.body.append(count, newest);

const herald = new Herald(url, {WebSocket});
const show = () => { count.textContent = herald.userId === undefined ? '' : `${herald.unread} unread`; };
herald.on('open', show);
herald.on('clear', show);
herald.on('unread', show);
herald.on('notification', ({message}) => { newest.textContent = message?.text ?? JSON.stringify(message); });
