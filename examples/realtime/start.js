// Starts two Redis servers, three Herald nodes, the app and nginx on this machine. Ctrl-C stops them all.
/// <reference types="node" />
import { execSync, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('.', import.meta.url)));
const { env } = process;
env.PATH += ':/usr/sbin'; // where Debian has nginx

const dir = mkdtempSync(`${tmpdir()}/herald-realtime-`);

/** @type {Map<string, import('node:child_process').ChildProcess>} */
const running = new Map();

process.on('SIGINT', () => process.exit(130));
process.on('SIGTERM', () => process.exit(143));
process.on('exit', () => {
  for (const child of running.values()) child.kill();
  rmSync(dir, { recursive: true, force: true });
});

/** @param {string} message @returns {never} */
function fail(message) {
  console.error(message);
  process.exit(1);
}

/** @param {string} name @param {string} program @param {string[]} args @param {Record<string, string>} [settings] */
function run(name, program, args, settings) {
  const child = spawn(program, args, { env: { ...env, ...settings }, stdio: ['ignore', 'ignore', 'inherit'] });
  running.set(name, child);

  child.on('error', (error) => fail(`Cannot start ${program} (${error.message}). On Debian, run: apt-get install redis-server nginx`));
  child.on('exit', () => running.get(name) === child && fail(`${name} has stopped.`));
}

/** @param {string} url */
async function awaitResponse(url) {
  while (!await fetch(url).then(({ ok }) => ok, () => false)) await sleep(100);
}

const ports = (env.PORTS ?? '4100,4101,4102,4103,4104,4105,4106,4107').split(',');
if (ports.length !== 8) fail('PORTS must list eight ports, separated by commas.');

for (const port of ports) {
  const probe = createServer().listen(Number(port), '127.0.0.1');
  await once(probe, 'listening').catch(() => fail(`Port ${port} is not available. Set PORTS to eight others, separated by commas.`));
  await once(probe.close(), 'close');
}

const [site, ...others] = ports.map((port) => `127.0.0.1:${port}`);
const nodes = others.slice(0, 3);
const [dashboard, app, heraldRedis, sessionRedis] = others.slice(3);
const key = randomBytes(24).toString('hex');
const secret = randomBytes(24).toString('hex');

if (!existsSync('node_modules/herald-client')) execSync('npm ci', { stdio: 'inherit' });

const gateway = env.GATEWAY ?? '../../bin/gateway';
if (!env.GATEWAY) {
  console.log('Building the gateway. The first time takes a few minutes.');
  const build = spawnSync('go', ['build', '-o', gateway, '../../cmd/gateway'], { stdio: 'inherit' });
  if (build.status !== 0) fail('Cannot build the gateway. Install Go, or set GATEWAY to the path of a binary.');
}

/** @param {string} name @param {string} address @param {string[]} settings */
function startRedis(name, address, ...settings) {
  run(name, 'redis-server', ['--bind', '127.0.0.1', '--port', address.split(':')[1], '--dir', dir, '--save', '', '--maxmemory', '64mb', ...settings]);
}

/** @param {number} index */
async function startNode(index) {
  run(`Node ${index + 1}`, gateway, ['serve', '--listen', nodes[index], '--admin-listen', index === 0 ? dashboard : 'off'], {
    REDIS_URL: `redis://${heraldRedis}`,
    HERALD_API_KEYS: `app:${key}`,
    HERALD_SESSION_FORMAT: 'express',
    HERALD_SESSION_REDIS_URL: `redis://${sessionRedis}`,
    HERALD_SESSION_SECRETS: secret,
    HERALD_SESSION_USER_PATH: 'userId',
    HERALD_TRUSTED_PROXIES: '127.0.0.1',
    HERALD_ROUTING: 'user',
    HERALD_LOG_LEVEL: 'error',
    HERALD_DRAIN_DELAY: '0s',
    HERALD_DRAIN: '0s',
  });

  await awaitResponse(`http://${nodes[index]}/health/ready`);
}

// nginxConfig is deploy/nginx-nodes.conf with this example's ports and folder. It also sets a cookie that tells the page
// which node has its WebSocket. Other responses must not set it: a second tab shares that WebSocket, but may catch up
// through another node.
function nginxConfig() {
  /** @type {Record<string, string>} */
  const addresses = { 8080: site, 4000: app, 3701: nodes[0], 3702: nodes[1], 3703: nodes[2] };

  const shipped = readFileSync('../../deploy/nginx-nodes.conf', 'utf8')
    .replace(/127\.0\.0\.1:(\d+)/g, (_, port) => addresses[port])
    .replaceAll('/var/log/nginx', dir);

  const numbers = nodes.map((address, i) => `~${address}$ ${i + 1};`).join(' ');
  const cookie = `map $upstream_addr $node { ${numbers} }
    map $status $node_cookie { 101 "node=$node; Path=/; SameSite=Strict"; }
    add_header Set-Cookie $node_cookie always;`;
  const tempPaths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${dir}/${name};`).join(' ');

  return `pid ${dir}/nginx.pid; error_log stderr; events {} http { ${tempPaths} access_log off; ${cookie}\n${shipped}}`;
}

startRedis('Herald’s Redis', heraldRedis, '--appendonly', 'yes');
startRedis('The session Redis', sessionRedis, '--maxmemory-policy', 'volatile-lru', '--notify-keyspace-events', 'Kgx');
await Promise.all(nodes.map((_, index) => startNode(index)));

run('The app', process.execPath, ['app.js'], {
  PORT: app.split(':')[1],
  SESSION_REDIS_URL: `redis://${sessionRedis}`,
  SESSION_SECRET: secret,
  GATEWAY_URL: `http://${site}/herald`,
  GATEWAY_KEY: key,
});
await awaitResponse(`http://${app}/`);

writeFileSync(`${dir}/nginx.conf`, nginxConfig());
run('nginx', 'nginx', ['-c', `${dir}/nginx.conf`, '-p', dir, '-g', 'daemon off; master_process off;']);
await awaitResponse(`http://${site}/`);

console.log(`Open http://${site}/. Node 1 has the dashboard, at http://${dashboard}/.`);
console.log('Type 1, 2 or 3 and press Enter to kill that node, or to start it again.');

for await (const line of createInterface({ input: process.stdin })) {
  const number = line.trim();
  const child = running.get(`Node ${number}`);

  if (!['1', '2', '3'].includes(number)) {
    console.log('Type 1, 2 or 3.');
  } else if (child) {
    running.delete(`Node ${number}`);
    child.kill('SIGKILL');
    await once(child, 'exit');
    console.log(`Node ${number} is down.`);
  } else {
    await startNode(Number(number) - 1);
    console.log(`Node ${number} is ready.`);
  }
}
