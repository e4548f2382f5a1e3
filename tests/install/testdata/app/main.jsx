import {createRoot} from 'react-dom/client';
import {HeraldInbox, useHerald, useInbox} from 'herald-client/react';

const query = new URLSearchParams(location.search);

function App() {
  const herald = useHerald(query.get('gateway'), {token: query.get('token')});
  const {items, loaded} = useInbox(herald);
  return <>
    <HeraldInbox herald={herald}/>
    {loaded && <ul>{items.map(({id, message}) => <li key={id}>{message.text}</li>)}</ul>}
  </>;
}

createRoot(document.getElementById('root')).render(<App/>);
