// Stands in for your database. Herald stores no tokens, Slack IDs or phone numbers.

/**
 * The field `data` of Herald's request, as far as this example reads it.
 * @typedef {object} Message
 * @property {string} userId
 * @property {string} [workspace] missing if the notifications have none
 * @property {string} title
 * @property {string} text
 * @property {string} [url]
 */

/** @typedef {{status: number, retryAfter?: number}} Outcome the response for Herald */

/**
 * Each customer has installed the app in their own Slack, which has its own token and user IDs.
 * @type {Map<string, {token: string, members: Map<string, string>}>}
 */
export const slackInstallations = new Map([
  ['acme', { token: 'xoxb-acme', members: new Map([['ana', 'U000000001']]) }],
  ['globex', { token: 'xoxb-globex', members: new Map([['ana', 'U000000002']]) }],
]);

/** @type {Map<string, string>} */
export const phoneNumbers = new Map([['ana', '+15555550100']]);
