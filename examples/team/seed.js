// Sample data. Ana starts with a few notifications, and Finn with none.
import { projects, users, workspaces } from './data.js';
import { saveAddress, saveWorkspace } from './notifications.js';
import { comment, invite, join } from './team.js';
/** @import { Project, User, Workspace } from './data.js' */

/** @param {string} name @param {boolean} admin */
async function addUser(name, admin = false) {
  const id = name.toLowerCase();
  const user = { id, name, email: `${id}@example.com`, admin };
  users.set(id, user);
  await saveAddress(user);
  return user;
}

/** @param {string} id @param {string} name @param {User[]} members */
async function addWorkspace(id, name, members) {
  const workspace = { id, name, members: new Set(members) };
  workspaces.set(id, workspace);
  await saveWorkspace(workspace);
  return workspace;
}

/** @param {Workspace} workspace @param {string} id @param {string} name @param {User[]} members */
async function addProject(workspace, id, name, members) {
  /** @type {Project} */
  const project = { id, name, workspace, members: new Set(), comments: [], reminders: new Map() };
  projects.set(id, project);
  for (const user of members) await join(project, user);
  return project;
}

export async function seed() {
  const ana = await addUser('Ana', true);
  const ben = await addUser('Ben');
  const cleo = await addUser('Cleo');
  const dev = await addUser('Dev');
  const eli = await addUser('Eli');
  const finn = await addUser('Finn');

  const acme = await addWorkspace('acme', 'Acme', [ana, ben, cleo, dev, eli, finn]);
  const orbit = await addWorkspace('orbit', 'Orbit Labs', [ana, ben, cleo]);
  const launch = await addProject(acme, 'launch', 'Website launch', [ana, ben, cleo, dev, eli]);
  const roadmap = await addProject(acme, 'roadmap', 'Roadmap', [ben, cleo]);
  const research = await addProject(orbit, 'research', 'User research', [ana, cleo]);

  await comment(research, cleo, 'The notes from all five interviews are ready.');
  await comment(launch, eli, 'The new photos are in the shared folder.');
  await comment(launch, dev, 'Staging is up to date. Please try the new sign-up form.');
  await comment(launch, cleo, 'It works on my phone. The pricing page needs one more pass.');
  await comment(launch, ben, 'I can do that today. Shall we launch on Thursday?');
  await invite(roadmap, ben, ana.id);
}
