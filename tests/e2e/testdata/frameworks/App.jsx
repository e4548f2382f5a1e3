'use client';
import {createContext, useContext, useEffect, useState} from 'react';
import {HeraldInbox, HeraldPreferences, useHerald, useInbox, usePreferences} from 'herald-client/react';

const Theme = createContext('no theme');

function Order({n, suffix}) {
  const [likes, setLikes] = useState(0);
  useEffect(() => {
    window.mounted = (window.mounted ?? 0) + 1;
    return () => { window.mounted--; };
  }, []);
  return <button className="order" onClick={() => setLikes(likes + 1)}>{n.message.text}, {useContext(Theme)}, {likes}{suffix}</button>;
}

function Broken() { throw new Error('a broken renderer'); }

const query = (name) => new URLSearchParams(globalThis.location?.search).get(name);

export default function App() {
  const [user, setUser] = useState('alice');
  const [theme, setTheme] = useState('light');
  const [lang, setLang] = useState('en');
  const [events, setEvents] = useState('');
  const herald = useHerald(query('gateway') ?? undefined, {user, token: query('token')});
  const {rows, loaded, setChannel} = usePreferences(herald);
  const other = useInbox(herald, {workspace: 'other', kinds: ['order']});
  return <Theme.Provider value={theme}>
    <HeraldInbox herald={herald} lang={lang} workspace="acme" push={false} tabs={['all', {label: 'Orders', kinds: ['order']}]}
      onNotificationAction={({detail}) => setEvents(`action ${detail.action}`)}
      renderers={{order: (n) => <Order n={n} suffix={theme === 'dark' ? '!' : ''}/>, broken: () => <Broken/>}}
      onNotificationClick={({detail}) => setEvents(`click ${detail.message.text}`)}/>
    <HeraldPreferences herald={herald} lang={lang} push={false}/>
    <button id="dark" onClick={() => setTheme('dark')}>Dark</button>
    <button id="in-french" onClick={() => setLang('fr')}>French</button>
    <button id="unsubscribe" onClick={() => setChannel('*', 'email', false)}>Unsubscribe</button>
    <button id="out" onClick={() => setUser(null)}>Log out</button>
    <button id="in" onClick={() => setUser('alice')}>Log in</button>
    <p id="email">{loaded ? String(rows[0].channels.email.on) : 'unknown'}</p>
    <p id="other">{other.items.map(({message}) => message.text).join()}</p>
    <p id="events">{events}</p>
  </Theme.Provider>;
}
