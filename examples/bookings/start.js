// Starts Mailpit, a gateway and the app. Ctrl-C stops all three. Nothing leaves this machine.
/// <reference types="node" />
import { execSync, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('.', import.meta.url)));
const { env } = process;

process.on('SIGINT', () => process.exit(130));
process.on('SIGTERM', () => process.exit(143));

/** @param {string} message @returns {never} */
function fail(message) {
  console.error(message);
  process.exit(1);
}

/** @param {string} program @param {string[]} args @param {Record<string, string>} [settings] */
function run(program, args, settings) {
  const child = spawn(program, args, { env: { ...env, ...settings }, stdio: ['ignore', 'ignore', 'inherit'] });
  child.on('error', (error) => fail(`Cannot start ${program}: ${error.message}`));
  child.on('exit', () => fail(`${program} has stopped. If a port is taken, see README.md for its variable.`));
  process.on('exit', () => child.kill());
}

/** @param {string} url */
async function awaitReady(url) {
  while (!await fetch(url).then(({ ok }) => ok, () => false)) await sleep(100);
}

// Install and build what is missing.
if (spawnSync('mailpit', ['--help']).error) fail('Install Mailpit first: https://mailpit.axllent.org/');
if (!existsSync('node_modules/ical-generator')) execSync('npm ci', { stdio: 'inherit' });

const program = env.GATEWAY ?? `../../bin/gateway${process.platform === 'win32' ? '.exe' : ''}`;
if (!env.GATEWAY) {
  console.log('Building the gateway. The first time takes a few minutes.');
  const build = spawnSync('go', ['build', '-o', program, '../../cmd/gateway'], { stdio: 'inherit' });
  if (build.status !== 0) fail('Cannot build the gateway. Install Go, or set GATEWAY to the path of a binary.');
}

const gateway = `127.0.0.1:${env.GATEWAY_PORT ?? 4301}`;
const smtp = `127.0.0.1:${env.SMTP_PORT ?? 4302}`;
const mailbox = `127.0.0.1:${env.MAILBOX_PORT ?? 4303}`;

env.APP_PORT ??= '4300';
env.GATEWAY_URL = `http://${gateway}`;
env.GATEWAY_KEY = randomBytes(24).toString('hex');
env.SMS_CHANNEL_SECRET = `whsec_${randomBytes(32).toString('base64')}`;

// Declare the channel for text messages.
const directory = mkdtempSync(join(tmpdir(), 'herald-bookings-'));
process.on('exit', () => rmSync(directory, { recursive: true }));

const channelsFile = join(directory, 'channels.json');
writeFileSync(channelsFile, JSON.stringify([
  { name: 'sms', label: 'Text message', url: `http://127.0.0.1:${env.APP_PORT}/`, secret: env.SMS_CHANNEL_SECRET, maxLength: 160 },
]), { mode: 0o600 });

await import('./sms.js');

run('mailpit', ['--smtp', smtp, '--listen', mailbox, '--disable-version-check', '--smtp-disable-rdns', '--quiet']);
await awaitReady(`http://${mailbox}/readyz`);

run(program, ['serve', '--listen', gateway, '--admin-listen', 'off', '--demo', 'off'], {
  REDIS_URL: '', // the embedded Redis, which forgets everything when the example ends
  HERALD_STRICT: 'off', // permits that Redis, although the app's URL below looks public
  HERALD_API_KEYS: `bookings:${env.GATEWAY_KEY}:publish`,
  HERALD_KINDS_FILE: 'kinds.json',
  HERALD_CHANNELS_FILE: channelsFile,
  HERALD_SMTP_URL: `smtp://${smtp}`,
  HERALD_EMAIL_FROM: 'Bookings <notify@bookings.example>',
  HERALD_EMAIL_APP_URL: 'https://bookings.example',
  HERALD_PUBLIC_URL: env.GATEWAY_URL,
  HERALD_LOG_LEVEL: 'warn',
  HERALD_DRAIN_DELAY: '0s',
  HERALD_DRAIN: '0s',
});
await awaitReady(`${env.GATEWAY_URL}/health/ready`);

console.log(`Emails appear at http://${mailbox}/`);
await import('./app.js');
