// A page that calls the hooks that a test names. show({bell: ['useInbox', {workspace: 'acme'}]}) renders one
// component for each entry, and `results.bell` is what its hook has last returned.
import {StrictMode, useLayoutEffect} from 'react';
import {createRoot} from 'react-dom/client';
import {useHerald, useInbox, useMute, usePreferences, useUnread, useViewing} from 'herald-client/react';

const hooks = {useInbox, useMute, usePreferences, useUnread, useViewing};
const main = document.querySelector('main');
const root = createRoot(main);
Object.assign(window, {results: {}, rendered: [], errors: [], requests: [], acks: []});

addEventListener('error', ({message}) => window.errors.push(message));
addEventListener('unhandledrejection', ({reason}) => window.errors.push(String(reason)));
console.error = (...parts) => window.errors.push(parts.join(' ')); // React's warnings

const realFetch = fetch;
window.fetch = (url, init) => {
  window.requests.push(String(url));
  return realFetch(url, init);
};

const {send} = WebSocket.prototype;
WebSocket.prototype.send = function(text) {
  const frame = JSON.parse(text);
  if (frame.type === 'ack') window.acks.push(frame);
  send.call(this, text);
};

function Probe({herald, name, call: [hook, ...args]}) {
  const result = hooks[hook](herald, ...args);
  useLayoutEffect(() => {
    window.results[name] = result;
    window.rendered.push({name, args, result});
    return () => { delete window.results[name]; };
  });
  return null;
}

function App({user, named, calls}) {
  const token = async () => (await (await realFetch(`/token?user=${user}`)).json()).token;
  const herald = useHerald(main.dataset.gateway, {user: named ? user : undefined, token});
  useLayoutEffect(() => { window.herald = herald; });
  return Object.entries(calls).map(([name, call]) => <Probe key={name} herald={herald} name={name} call={call}/>);
}

window.show = (calls, user = 'alice', named = true) => root.render(<StrictMode><App user={user} named={named} calls={calls}/></StrictMode>);
window.unmount = () => root.unmount();
