// node mailbox.js SMTP_ADDRESS WEB_ADDRESS: stands in for mailpit where that is not installed.
// It delivers nothing, keeps the last 50 e-mails, and understands only what the gateway sends.
import { createServer as createWebServer } from 'node:http';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { html } from './html.js';

const [smtp, web] = process.argv.slice(2).map((address) => new URL(`tcp://${address}`));

/** @type {{ to: string, time: string, body: string }[]} */
const emails = [];

/** @param {string} source an e-mail whose HTML part is quoted-printable */
function keep(source) {
  const part = source.match(/^Content-Type: text\/html.*?\n\n(.*)\n--/ims)?.[1] ?? source;
  const bytes = part.replaceAll('=\n', '')
    .replace(/=([0-9A-F]{2})/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)));
  emails.unshift({
    to: source.match(/^To: (.*)/m)?.[1] ?? '',
    time: new Date().toLocaleTimeString(),
    body: Buffer.from(bytes, 'latin1').toString(),
  });
  emails.splice(50);
}

createServer((socket) => {
  /** @type {string[] | undefined} the lines after DATA */
  let data;
  socket.write('220 mailbox\r\n');
  createInterface({ input: socket, crlfDelay: Infinity }).on('line', (line) => {
    if (data && line !== '.') {
      data.push(line.replace(/^\./, ''));
    } else if (line === 'DATA') {
      data = [];
      socket.write('354 go ahead\r\n');
    } else if (line === 'QUIT') {
      socket.end('221 bye\r\n');
    } else {
      if (data) keep(data.join('\n'));
      data = undefined;
      socket.write('250 ok\r\n');
    }
  }).on('error', () => socket.destroy());
}).listen(Number(smtp.port), smtp.hostname);

createWebServer((_, response) => {
  response.writeHead(200, { 'Content-Type': 'text/html; charset=utf-8' }).end(html`<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Test mailbox</title>
<style>
  main { max-width: 720px; margin: auto; font-family: system-ui, sans-serif }
  iframe { box-sizing: border-box; width: 100%; height: 560px; border: 1px solid gray }
</style>
<main>
  <h1>Test mailbox</h1>
  <p>${emails.length ? 'Newest first.' : 'No emails yet.'} <a href="/">Reload</a></p>
  ${emails.map(({ to, time, body }) => html`<h2>To ${to} at ${time}</h2>
  <iframe title="Email to ${to}" sandbox="allow-popups allow-popups-to-escape-sandbox"
    srcdoc="${`${body}<base target="_blank">`}"></iframe>`)}
</main>`.source);
}).listen(Number(web.port), web.hostname);
