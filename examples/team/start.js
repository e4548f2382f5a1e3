// Starts a mailbox, a gateway and the app, for trying them on this machine. Ctrl-C stops all three.
/// <reference types="node" />
import { execSync, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('.', import.meta.url)));
const { env } = process;

/** @type {import('node:child_process').ChildProcess[]} */
const children = [];
process.on('exit', () => children.forEach((child) => child.kill()));
process.on('SIGINT', () => process.exit(130));
process.on('SIGTERM', () => process.exit(143));

/** @param {string} message @returns {never} */
function fail(message) {
  console.error(message);
  process.exit(1);
}

/** @param {string} program @param {string[]} args @param {Record<string, string>} [settings] */
function run(program, args, settings) {
  const output = args[0] === 'serve' ? 'ignore' : 'inherit'; // hides the gateway's banner
  const child = spawn(program, args, {
    env: { ...env, ...settings }, stdio: ['ignore', output, 'inherit'],
  });
  child.on('error', (error) => fail(`Cannot start ${program}: ${error.message}`));
  child.on('exit', () => fail(`${[program, ...args].join(' ')} has stopped.`));
  children.push(child);
}

/** @param {string} variable that overrides the port @param {number} usual */
async function address(variable, usual) {
  const port = Number(env[variable] ?? usual);
  try {
    const probe = createServer().listen(port, '127.0.0.1');
    await once(probe, 'listening');
    await once(probe.close(), 'close');
  } catch {
    fail(`Port ${env[variable] ?? usual} is not available. Set ${variable} to another.`);
  }
  return `127.0.0.1:${port}`;
}

const app = await address('APP_PORT', 4000);
const gateway = await address('GATEWAY_PORT', 4001);
const key = randomBytes(24).toString('hex');
const webhookSecret = `whsec_${randomBytes(32).toString('base64')}`;

const installed = ['herald-client', 'idiomorph'].every((name) => existsSync(`node_modules/${name}`));
if (!installed) execSync('npm ci', { stdio: 'inherit' });
const program = env.GATEWAY ?? `../../bin/gateway${process.platform === 'win32' ? '.exe' : ''}`;
if (!env.GATEWAY) {
  console.log('Building the gateway. The first time takes a few minutes.');
  const args = ['build', '-o', program, '../../cmd/gateway'];
  if (spawnSync('go', args, { stdio: 'inherit' }).status !== 0) {
    fail('Cannot build the gateway. Install Go, or set GATEWAY to the path of a binary.');
  }
}

if (!env.HERALD_SMTP_URL) {
  const smtp = await address('SMTP_PORT', 4002);
  const web = await address('MAILBOX_PORT', 4003);
  if (spawnSync('mailpit', ['--help']).error) run(process.execPath, ['mailbox.js', smtp, web]);
  else run('mailpit', ['--smtp', smtp, '--listen', web, '--disable-version-check', '--quiet']);
  env.HERALD_SMTP_URL = `smtp://${smtp}`;
  env.MAILBOX_URL = `http://${web}/`;
  console.log(`Emails appear at ${env.MAILBOX_URL}`);
}

run(program, ['serve', '--listen', gateway, '--admin-listen', 'off', '--demo', 'off'], {
  REDIS_URL: '', // the embedded Redis, which forgets everything when the app does
  HERALD_API_KEYS: `team:${key}:publish+broadcast+sessions+live`,
  HERALD_AUTH_URL: `http://${app}/me`,
  HERALD_ALLOWED_ORIGINS: `http://${app}`,
  HERALD_KINDS_FILE: 'kinds.json',
  HERALD_WEBHOOK_URL: `http://${app}/webhook`,
  HERALD_WEBHOOK_EVENTS: 'notification.action',
  HERALD_WEBHOOK_SECRET: webhookSecret,
  HERALD_EMAIL_FROM: 'Teamwork <notify@example.com>',
  HERALD_EMAIL_APP_URL: `http://${app}`,
  HERALD_PUBLIC_URL: `http://${gateway}`,
  HERALD_LOG_LEVEL: 'warn',
  HERALD_DRAIN_DELAY: '0s',
  HERALD_DRAIN: '0s',
});
const ready = () => fetch(`http://${gateway}/health/ready`).then(({ ok }) => ok, () => false);
while (!await ready()) await sleep(100);

run(process.execPath, ['server.js'], {
  APP_URL: `http://${app}`,
  GATEWAY_URL: `http://${gateway}`,
  GATEWAY_KEY: key,
  WEBHOOK_SECRET: webhookSecret,
  // Short, so that you see a digest soon. A real app might use 10m and 1h.
  EMAIL_AFTER: env.EMAIL_AFTER ?? '10s',
  EMAIL_DIGEST: env.EMAIL_DIGEST ?? '20s',
});
