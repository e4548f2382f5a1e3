// The test writes guide.jsx from docs/mobile.md.
import {StrictMode} from 'react';
import {createRoot} from 'react-dom/client';
import {Inbox} from './guide.jsx';
import {phone} from './phone.jsx';

const root = createRoot(document.getElementById('root'));
const token = async () => (await (await fetch('/token?user=alice')).json()).token;
globalThis.render = (user, locale) => root.render(
  <StrictMode><Inbox user={user} token={token} locale={locale} navigate={(url) => phone.opened.push(url)} /></StrictMode>);
globalThis.render('alice', 'de-AT');
