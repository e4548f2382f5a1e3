// Delivers a message by SMS, through the app's own Twilio account.
import twilio from 'twilio';
import { phoneNumbers } from './data.js';
/** @import { Message, Outcome } from './data.js' */

const { env } = process;
const client = twilio(env.TWILIO_ACCOUNT_SID, env.TWILIO_AUTH_TOKEN, {
  autoRetry: false, // Herald retries, and first checks that the message is still needed
  timeout: 8000, // Herald waits for 10 seconds
});
if (env.TWILIO_API_URL) client.api.baseUrl = env.TWILIO_API_URL;

const maxCharacters = 300; // Twilio accepts 1,600, but charges for each segment
const noReceiver = [21211, 21610, 21614]; // an invalid number, a reply of STOP, not a mobile number

/** @param {Message} message @returns {Promise<Outcome>} */
export async function sendSms({ userId, title, text, url }) {
  const to = phoneNumbers.get(userId);
  if (!to) return { status: 410 };

  const characters = [...[title, text].filter(Boolean).join('\n')];
  const summary = characters.slice(0, maxCharacters).join('');
  const body = [summary, url].filter(Boolean).join('\n');

  try {
    await client.messages.create({ from: env.TWILIO_PHONE_NUMBER, to, body });
    return { status: 204 };
  } catch (error) {
    const { status, code = 0 } = /** @type {{status?: number, code?: number}} */ (error);
    console.error(`Twilio: status ${status}, code ${code}`); // its message can contain the number

    if (status === 429) return { status: 429 };
    if (noReceiver.includes(code)) return { status: 410 };
    if (status === 400) return { status: 422 };

    // All customers share this account, so no message can be sent until its token is corrected.
    // If each customer had their own account, this would have to be 422.
    if (status === 401) return { status: 503 };
    return { status: 500 };
  }
}
