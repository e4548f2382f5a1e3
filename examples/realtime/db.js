// One ticket, its comments and the users who may see it. They are in memory, where your app has a database.

const ticket = { title: 'The printer is jammed', status: 'Open', version: Date.now() };
const members = new Set(['ana', 'bo']);

/** @type {{ id: number, author: string, text: string }[]} */
const comments = [];

/** @param {string} userId @param {string} id */
export const mayView = async (userId, id) => id === '17' && members.has(userId);

/** @param {string} _id */
export const loadTicket = async (_id) => ({ ...ticket });

/** @param {string} _id @param {{ title?: string, status?: string }} changes */
export async function saveTicket(_id, changes) {
  Object.assign(ticket, changes);
  ticket.version++;

  return { ...ticket };
}

/** @param {string} _id @param {string} userId */
export const addMember = async (_id, userId) => members.add(userId);

/** @param {string} _id @param {string} userId */
export const removeMember = async (_id, userId) => members.delete(userId);

/** @param {string} _id */
export const loadComments = async (_id) => [...comments];

/** @param {string} _id @param {string} author @param {string} text */
export async function saveComment(_id, author, text) {
  const comment = { id: comments.length + 1, author, text };
  comments.push(comment);

  return comment;
}
