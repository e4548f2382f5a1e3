// Runs the calls of tests/sdk with the TypeScript SDK: one line of JSON in, and one out.
import process from 'node:process';
import {createInterface} from 'node:readline';
import {inspect} from 'node:util';
import {Herald, HeraldError, userToken, verifyWebhook} from '../../../web/client/dist/server/index.js';

const ms = (seconds) => (seconds === undefined ? undefined : seconds * 1000);
const functions = {userToken, verifyWebhook};
const withFilter = [
  'listInbox', 'countInbox', 'getTimeline', 'getFailures', 'recallAbout', 'recallAboutForUser', 'updateAbout', 'mute', 'unmute', 'listMutes',
  'getPreferenceOptions', 'leaveWorkspace', 'resubscribe', 'getKindStats', 'discardMessages', 'cancelScheduledByKey',
  'getLive', 'deleteLive', 'revokeLiveAccess',
];
const running = new Map();

async function run({client, method, args, options}, signal) {
  if (method in functions) return functions[method](...args, {ttlSeconds: options.ttl, claims: options.claims, toleranceSeconds: options.tolerance});
  for (const file of [args[0]].flat().flatMap((item) => item?.email?.attachments ?? [])) file.content = Uint8Array.from(atob(file.content), (c) => c.charCodeAt(0));
  const {retryFor, timeout, ...settings} = client;
  const herald = new Herald({...settings, retryForMs: ms(retryFor), timeoutMs: ms(timeout), onWarning() {}});
  if (method === 'print') return inspect(herald, {showHidden: true, depth: 9}) + JSON.stringify(herald);
  if (method === 'writeLive') return writeLive(herald.liveWriter(args[0], {...options, signal}), args[1]);
  const {take, waitForAck, ...rest} = options;
  const last = withFilter.includes(method) ? [rest, {signal}] : [{...rest, waitForAckMs: ms(waitForAck), signal}];
  const result = await herald[method](...args, ...last);
  if (!result?.[Symbol.asyncIterator]) return result;
  const items = [];
  for await (const item of result) if (items.push(item) === take) break;
  return items;
}

function writeLive(writer, messages) {
  for (const message of messages) writer.write(message);

  return writer.close();
}

/** JSON has no `undefined`, so the tests write "$undefined". */
function restoreUndefined(object) {
  for (const [name, value] of Object.entries(object)) {
    if (value === '$undefined') object[name] = undefined;
    else if (value && typeof value === 'object') restoreUndefined(value);
  }
}

createInterface({input: process.stdin}).on('line', async (line) => {
  const call = JSON.parse(line);
  restoreUndefined(call);
  if (call.cancel) return running.get(call.id)?.abort();
  running.set(call.id, new AbortController());
  const reply = await run(call, running.get(call.id).signal).then((result) => ({result}), (error) => ({
    error: {...(error instanceof HeraldError ? error : {code: error instanceof TypeError ? 'usage' : 'bug'}), text: inspect(error, {depth: 9})},
  }));
  running.delete(call.id);
  process.stdout.write(`${JSON.stringify({id: call.id, ...reply})}\n`);
});
