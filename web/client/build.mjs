// node build.mjs [DIRECTORY]: writes what the package ships to dist/, or to another directory.
// The result is committed, so that the gateway, which serves the files, builds with Go alone.
import {execFileSync} from 'node:child_process';
import {mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {basename, dirname, join, relative} from 'node:path';
import {fileURLToPath} from 'node:url';
import {build, transform} from 'esbuild';
import {minify} from 'terser';

const here = fileURLToPath(new URL('.', import.meta.url));
const out = process.argv[2] ?? join(here, 'dist');

/** The private custom properties that the inbox's styles declare get short names. Scripts must not use them. */
const styles = ['theme.css', 'inbox.css'].map((name) => readFileSync(join(here, '../inbox', name), 'utf8')).join('');
const declared = [...new Set(styles.match(/--_[\w-]+(?=:)/g))];
const shortName = (name) => (declared.includes(name) ? `--_${declared.indexOf(name)}` : name);

/** The inbox imports the client by the package's name. In dist/ and at the gateway they are neighbours. */
const neighbours = {name: 'neighbours', setup({onResolve, onLoad}) {
  onResolve({filter: /^herald-client/}, ({path}) => ({path: path === 'herald-client' ? './herald.js' : `./${basename(path)}.js`, external: true}));
  onResolve({filter: /^\.\/(controls|results|words-file|live)\.js$/}, ({path}) => ({path, external: true}));
  onResolve({filter: /\/preferences\/texts\//}, ({path, kind}) => (kind === 'dynamic-import' ? {path: `./preferences-${basename(path)}`, external: true} : null));
  onLoad({filter: /\.css$/}, async ({path}) => ({
    // esbuild keeps the spaces in custom properties. No string or selector in these files needs one that this removes.
    contents: (await transform(readFileSync(path), {loader: 'css', minify: true})).code.trim().replace(/([:,]) | ([*/]) (?=[\w.(])/g, '$1$2')
      .replace(/--_[\w-]+/g, shortName),
    loader: 'text',
  }));
}};

/**
 * Replaces each file that a bundle shares with that bundle's exports.
 *
 * @param {string} entry the bundle's source
 * @param {string} specifier by which the other bundles import it
 */
const sharedBy = (entry, specifier) => ({name: `shared by ${entry}`, setup({onLoad}) {
  const lines = readFileSync(join(here, entry), 'utf8').matchAll(/^export (\{.*\}) from '(.*)';$/gm);
  const names = new Map([...lines].map(([, list, file]) => [join(here, dirname(entry), file), list.replace(/(\w+) as (\$\w?)/g, '$2 as $1')]));

  onLoad({filter: /\.(js|css)$/}, ({path}) => (names.has(path) ? {contents: `export ${names.get(path)} from '${specifier}';`} : null));
}});

/** States and events of the client's state machines that never leave their tab. They are both property names and strings. */
const privateStates = [
  'following', 'catchingUp', 'joining', 'leading', 'handingOver', 'yielding', 'resigning', 'detached', 'idle', 'left',
  'lockGranted', 'lockLost', 'leaderOpen', 'leaderFailed', 'otherCredentials', 'behind', 'caughtUp', 'catchUpFailed', 'timeout', 'leave',
  'greeted', 'rejected', 'revoked', 'otherUser', 'reconnecting', 'unknown', 'ended', 'start',
];

/**
 * Has esbuild shorten those strings as it does the property names. It also drops the `undefined` that a field only has
 * as a place for its type.
 */
const shortSource = {name: 'short source', setup({onLoad}) {
  const state = new RegExp(`(?<!^\\s*/?\\*.*)'(${privateStates.join('|')})'`, 'gm'); // not in a comment
  const emptyField = /^( {2}#?\w+) = (\/\*\* @type .*\*\/) \(undefined\);/gm;

  onLoad({filter: /\.js$/}, ({path}) => {
    const code = readFileSync(path, 'utf8').replace(emptyField, '$1; $2');
    return {contents: /src.(group|login|tab)\.js$/.test(path) ? code.replace(state, '/* @__KEY__ */ $&') : code};
  });
}};

const panelTexts = Object.fromEntries(readdirSync(join(here, '../inbox/preferences/texts')).filter((name) => name !== 'en.js')
  .map((name) => [`preferences-${basename(name, '.js')}`, `../inbox/preferences/texts/${name}`]));

const inboxTexts = Object.fromEntries(readdirSync(join(here, '../inbox/lang')).map((name) => [`inbox-${basename(name, '.js')}`, `../inbox/lang/${name}`]));

/** Removes from the panel's translations the texts that are the same in the inbox's, which the panel loads too. */
const textsOnce = {name: 'texts once', setup({onLoad}) {
  onLoad({filter: /preferences.texts/}, ({path}) => {
    const inInbox = readFileSync(join(here, '../inbox/lang', basename(path)), 'utf8').split('\n');

    return {contents: readFileSync(path, 'utf8').replace(/^ {2}.*,$/gm, (line) => (inInbox.includes(line) ? '' : line))};
  });
}};

/** Members that the client's or the inbox's classes share with each other. No page, message or other bundle uses them, so they get short names. */
const internal = [
  'checkLogout', 'closeAs', 'echoReturned', 'echoSent', 'forgetToken', 'forgetUser', 'heardAny', 'highestId', 'noteLogout', 'pinToken',
  'saveLater', 'sessionEnded', 'setStatus', 'statusChanged', 'stopSharing', 'tookLead', 'visibleAt',
  'acks', 'confirmed', 'received', 'recover', 'relay', 'renews', 'resend', 'revisions', 'toaster', 'transition', 'transports', 'undecided',
  'accept', 'expect', 'guess', 'phase', 'thaw', 'wake', 'outdated', 'snapshot',
  'articles', 'hasUnread', 'heard', 'login', 'marked', 'toasted',
  'announcer', 'binding', 'byKind', 'closing', 'contentOf', 'followLanguage', 'followViewing', 'offerTriage', 'triageLoading', 'offerPush', 'onDemand',
  'opening', 'presenter', 'redraw', 'wipe', 'feed', 'later', 'outcome', 'panel', 'removed', 'scroller',
  'ago', 'bell', 'busy', 'catalogue', 'covers', 'daysSince', 'dead', 'device', 'general', 'given', 'input', 'intact', 'inWorkspace',
  'languageOf', 'list', 'listeners', 'marks', 'offBy', 'offers', 'patterns', 'refresh', 'save', 'shown', 'switched', 'switchFor', 'taken',
  'tally', 'things', 'timing', 'unsubscribesOf', 'watch',
];

/** The same, for names that only the client keeps to itself; other bundles have such lists below. A quoted name is kept. */
const internalToClient = [
  'Group', 'Store', 'api', 'apply', 'arrived', 'authorized', 'background', 'backlog', 'begin', 'blocked', 'client', 'connection',
  'counter', 'election', 'env', 'fetched', 'flush',
  'forget', 'freeze', 'gateway', 'labels', 'leave', 'listed', 'listen', 'load', 'logins', 'look', 'move', 'network', 'note', 'offer', 'offline', 'online',
  'opened', 'pending', 'plan', 'position', 'post', 'reach', 'recalled', 'recent', 'remember', 'repeat', 'restart', 'resume', 'retryAfter',
  'region', 'run', 'second', 'sent', 'spelled', 'stop', 'stored', 'stream', 'take', 'update', 'usual', 'via', 'viewing', 'writing',
  'base', 'rest', 'check', 'extend', 'jwt', 'mismatch', 'permit', 'show', 'user', 'renew', 'renewal',
  'carry', 'channel', 'tabGroup', 'hasConnection', 'link', 'liveCalls', 'liveModule', 'loadLive', 'openedAt', 'readUpTo', 'role', 'shownUser', 'socket', 'supply', 'sync',
  'advance', 'asked', 'askedAt', 'attempts', 'blank', 'dueAt', 'grantEnd', 'holdBack', 'inBackground', 'notBefore', 'refetches', 'renewable', 'renewAt',
  'retryAt', 'showLife', 'stale', 'wish', 'within',
  'ask', 'changed', 'doubt', 'leads', 'visible', // these are quoted where other tabs or the gateway read them
];

/** Terser makes esbuild's scripts another 3% smaller after compression. Returns them with their source maps. */
async function shrink(format, {outputFiles}) {
  const shrunk = [];

  for (const {path, text} of outputFiles.filter((file) => file.path.endsWith('.js'))) {
    const sourceMap = outputFiles.find((file) => file.path === `${path}.map`);
    const onlyTexts = basename(path, '.js') in {...panelTexts, ...inboxTexts}; // the script that loads them has the banner
    const {code, map} = await minify(text, {
      module: format === 'esm',
      compress: {passes: 2, keep_fargs: false, lhs_constants: false, pure_getters: true, unsafe: true, unsafe_arrows: true, unsafe_methods: true, ecma: 2020},
      format: {ascii_only: format !== 'esm', preamble: onlyTexts ? undefined : '/*! herald-client | MIT */'},
      sourceMap: {content: sourceMap.text, url: basename(sourceMap.path), includeSources: true},
    });

    shrunk.push({path, text: `${code}\n`}, {path: sourceMap.path, text: `${map}\n`});
  }

  return shrunk;
}

const compile = (format, entryPoints, alsoInternal = [], options = {}) => build({
  absWorkingDir: here, entryPoints, format,
  outdir: 'dist', write: false, // the source maps must not depend on where the files are written
  bundle: true, minify: true, sourcemap: true, target: 'es2022', charset: format === 'esm' ? 'utf8' : 'ascii', // modules are always UTF-8
  mangleProps: new RegExp(`^(${[...internal, ...alsoInternal].join('|')})$`),
  external: ['react'], plugins: [neighbours, shortSource], ...options,
});
const bundle = async (format, ...rest) => shrink(format, await compile(format, ...rest));

// live.js works on the client's own objects, so it must use the same short names.
const clientNames = [...internalToClient, ...privateStates];
const client = await compile('esm', {herald: 'src/bundle.js'}, clientNames, {mangleCache: {}});

// So must on-demand.js for what it shares with inbox.js.
const besideHerald = {plugins: [sharedBy('src/bundle.js', 'herald-client'), neighbours, shortSource]};
const sharedWithOnDemand = [
  'archiveRead', 'assume', 'attach', 'draw', 'drawNow', 'drawnRows', 'drawSoon', 'enter', 'extras', 'filtered', 'hasMore', 'hasUnlisted', 'node', 'opener', 'outdate',
  'readAll', 'restart', 'revise', 'selection', 'stacked',
];
const inbox = await compile('esm', {inbox: '../inbox/inbox.js'}, [
  'cleared', 'connection', 'current', 'markOpened', 'offerSearch', 'pageSize', 'pending', 'pictured', 'readUpTo', 'reset', 'scope', 'searchLoading', 'toasts', 'translate',
  ...sharedWithOnDemand,
], {...besideHerald, mangleCache: {}});

const internalToParts = [
  'admit', 'cut', 'end', 'entryFor', 'holds', 'informed', 'markEach', 'moves', 'navigated', 'notePause', 'pointed', 'pointer', 'rank', 'reaction',
  'resting', 'saved', 'scrolled', 'settle', 'tooSoonForKey',
];

const internalToPreferences = [
  'area', 'box', 'button', 'cell', 'cells', 'choose', 'chosen', 'draw', 'ends', 'endSchedule', 'flushed', 'follow', 'header', 'hint', 'identity', 'locks',
  'mixed', 'node', 'offered', 'onlyBy', 'own', 'patch', 'problem', 'resettable', 'resubscribe', 'sentence', 'setChannel', 'setOptions', 'setSchedule', 'store',
];

// on-demand.js and preferences.js must use the short names of controls.js.
const controls = await compile('esm', {controls: '../inbox/controls.js'}, ['draw', 'node'], {mangleCache: inbox.mangleCache});
const besideControls = {plugins: [sharedBy('../inbox/controls.js', './controls.js'), ...besideHerald.plugins], mangleCache: controls.mangleCache};

const outputFiles = [
  ...await shrink('esm', client),
  ...await bundle('esm', {live: 'src/live.js'}, clientNames, {mangleCache: client.mangleCache}),
  ...await shrink('esm', inbox),
  ...await shrink('esm', controls),
  ...await bundle('esm', {'on-demand': '../inbox/on-demand.js'}, [...internalToParts, ...sharedWithOnDemand], besideControls),
  ...await bundle('esm', {react: '../inbox/react.js'}, internalToParts),
  ...await bundle('esm', {push: 'src/push.js'}, ['gateway', 'script'], besideHerald),
  ...await bundle('esm', {preferences: '../inbox/preferences.js'}, internalToPreferences, besideControls),
  ...await bundle('esm', {
    tally: '../inbox/tally.js', preload: '../inbox/preload.js', results: '../inbox/results.js', 'words-file': '../inbox/words-file.js',
  }),
  // These import nothing, and bundling would make their export longer.
  ...await bundle('esm', {...panelTexts, ...inboxTexts}, [], {bundle: false, format: undefined, external: [], plugins: [textsOnce]}),
  ...await bundle('iife', {'herald-sw': 'src/worker.js'}),
];
rmSync(out, {recursive: true, force: true});
mkdirSync(out, {recursive: true});
for (const {path, text} of outputFiles) {
  // The directive of React Server Components shares the banner's line, so the source map stays right.
  writeFileSync(join(out, basename(path)), basename(path) === 'react.js' ? `"use client";${text}` : text);
}
// The small client is a part of the whole one.
writeFileSync(join(out, 'core.js'), 'export{$ as Herald,translate}from"./herald.js";\n');

// The file that a translator starts from.
const english = await build({
  stdin: {resolveDir: join(here, '../inbox'), contents: `
    import preferences from './preferences/texts/en.js';
    import {triageWords} from './triage-words.js';
    import {words} from './words.js';
    export default {inbox: {...words.en, ...triageWords.en}, preferences};`},
  bundle: true, format: 'esm', write: false, external: ['herald-client/inbox-*'],
});
const {default: template} = await import(`data:text/javascript,${encodeURIComponent(english.outputFiles[0].text)}`);
writeFileSync(join(out, 'words.en.json'), `${JSON.stringify(template, null, 2)}\n`);

// The SDK for backends has its own directory, which the gateway does not embed. It is not minified, for readable stack traces.
await build({
  absWorkingDir: here, entryPoints: ['src/server/index.ts'], outfile: join(out, 'server/index.js'),
  bundle: true, format: 'esm', target: 'es2022', banner: {js: '/*! herald-client | MIT */'},
});
for (const project of ['.', '../inbox']) {
  execFileSync(process.execPath, [join(here, 'node_modules/typescript/bin/tsc'), '-p', project, '--outDir', join(out, 'types')], {cwd: here, stdio: 'inherit'});
}

// tsc declares every source file. Only the declarations that an export reaches are shipped.
const {exports} = JSON.parse(readFileSync(join(here, 'package.json'), 'utf8'));
const reached = new Set(Object.values(exports).flatMap(({types}) => (types ? [join(out, relative('dist', types))] : [])));

for (const file of reached) { // which also visits those that it adds
  const code = readFileSync(file, 'utf8').replace(/\/\*[^]*?\*\//g, '');
  for (const [, path] of code.matchAll(/(?:from |import[ (])['"](\.[^'"]+)\.js['"]/g)) reached.add(join(file, '..', `${path}.d.ts`));
}

const shipped = [...reached].map((file) => [file, readFileSync(file)]);
rmSync(join(out, 'types'), {recursive: true});
for (const [file, text] of shipped) {
  mkdirSync(dirname(file), {recursive: true});
  writeFileSync(file, text);
}
