// Delivers a message as a direct message, in the Slack of the customer that it is about.
import { WebAPIPlatformError, WebAPIRateLimitedError, WebClient } from '@slack/web-api';
import { slackInstallations } from './data.js';
/** @import { Message, Outcome } from './data.js' */

const slack = new WebClient(undefined, {
  slackApiUrl: process.env.SLACK_API_URL,
  retryConfig: { retries: 0 }, // Herald retries, and first checks that the message is still needed
  rejectRateLimitedCalls: true,
  timeout: 8000, // Herald waits for 10 seconds
});

const noReceiver = ['channel_not_found', 'user_not_found', 'user_disabled', 'cannot_dm_bot', 'is_archived'];
const rateLimited = ['ratelimited', 'rate_limited'];
const temporary = [
  'internal_error', 'fatal_error', 'service_unavailable', 'request_timeout',
  'team_added_to_org', 'org_login_required', // the workspace is moving to an Enterprise organization
];

/** Keeps a user's `<!channel>` or `<@U123>` from becoming a mention. @param {string} text */
const escape = (text) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

/** @param {Message} message @returns {Promise<Outcome>} */
export async function sendToSlack({ userId, workspace, title, text, url }) {
  // A message without a workspace belongs to no customer, so no customer's Slack may get it.
  const installation = workspace ? slackInstallations.get(workspace) : undefined;
  const member = installation?.members.get(userId);
  if (!installation || !member) return { status: 410 };

  try {
    await slack.chat.postMessage({
      token: installation.token,
      channel: member,
      text: escape([title, text, url].filter(Boolean).join('\n')),
      mrkdwn: false,
      link_names: false,
      unfurl_links: false,
    });
    return { status: 204 };
  } catch (error) {
    console.error(`Slack of ${workspace}: ${error}`);

    // Never 503: one customer's problem would pause the channel for all customers.
    if (error instanceof WebAPIRateLimitedError) return { status: 429, retryAfter: error.retryAfter };
    if (!(error instanceof WebAPIPlatformError) || temporary.includes(error.data.error)) return { status: 500 };
    if (rateLimited.includes(error.data.error)) return { status: 429, retryAfter: error.data.response_metadata?.retryAfter };
    if (noReceiver.includes(error.data.error)) return { status: 410 };
    return { status: 422 }; // such as invalid_auth, token_revoked or missing_scope
  }
}
