import {HeraldPreferences} from 'herald-client/react';
import App from '../../App.jsx';

// A server component. It can use the package's components directly, with props that are not functions.
export default function Page() {
  return <main><App/><HeraldPreferences id="direct" options={{user: null}}/></main>;
}
