// The app's environment. start.js sets all that is required.

/** @param {string} name */
function required(name) {
  const value = process.env[name];
  if (!value) throw new Error(`${name} is not set. \`npm start\` sets it and starts a gateway.`);
  return value;
}

export const appUrl = new URL(required('APP_URL')).origin;
export const gatewayUrl = new URL(required('GATEWAY_URL')).origin;
export const apiKey = required('GATEWAY_KEY');
export const webhookSecret = required('WEBHOOK_SECRET');
export const emailTimes = { after: required('EMAIL_AFTER'), digest: required('EMAIL_DIGEST') };
export const timeoutMs = Number(process.env.GATEWAY_TIMEOUT_MS || 2000);
/** Where this machine's test e-mails can be read, if anywhere. */
export const mailboxUrl = process.env.MAILBOX_URL;
