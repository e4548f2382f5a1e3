import {Herald} from 'herald-client/server';

const [url, apiKey] = process.argv.slice(2);
await new Herald({url, apiKey}).notify({userId: 'alice', message: {text: 'Hello from npm'}});
