// The sample app's workspace switcher, with a badge for each workspace.
import {keepInAddress} from './scenes.js';

const PAUSE = 500; // ms between requests for the counts
const RETRY = 5_000; // ms

/** @typedef {{id: string, name: string, accent: string, project: string}} Workspace */

/** internal/app/demo.go has the same names and colours. @type {Workspace[]} */
const workspaces = [
  {id: 'demo-acme', name: 'Acme', accent: '#c2410c', project: 'Website launch'},
  {id: 'demo-globex', name: 'Globex', accent: '#0f766e', project: 'Shop relaunch'},
];

/**
 * @param {string} className
 * @param {string} [textContent]
 */
const span = (className, textContent = '') => Object.assign(document.createElement('span'), {className, textContent});

export class Switcher {
  current = workspaces.find(({id}) => id === new URLSearchParams(location.search).get('workspace')) ?? workspaces[0];

  #buttons = /** @type {{workspace: Workspace, button: HTMLElement, badge: HTMLElement}[]} */ ([]);
  #herald = /** @type {any} */ (undefined);
  #counts = /** @type {{unread: number, workspaces: Record<string, number>}|undefined} */ (undefined);
  #stale = false;
  #fetching = false;

  /**
   * Fills each `.switcher` of the page.
   *
   * @param {() => void} changed is called when the user chooses a workspace
   */
  constructor(changed) {
    for (const group of document.querySelectorAll('.switcher')) {
      group.append(...workspaces.map((workspace) => this.#button(workspace, changed)));
    }
    this.#draw();
  }

  get other() { return /** @type {Workspace} */ (workspaces.find((workspace) => workspace !== this.current)); }

  /** @param {any} herald the app's new client */
  connect(herald) {
    this.#herald = herald;
    herald.on('open', () => this.#refresh());
    herald.on('unread', () => this.#refresh());
    herald.on('clear', () => {
      this.#counts = undefined;
      this.#draw();
    });
  }

  /**
   * @param {Workspace} workspace
   * @param {() => void} changed
   */
  #button(workspace, changed) {
    const button = Object.assign(document.createElement('button'), {type: 'button', value: workspace.id});
    const badge = span('count');
    button.style.setProperty('--brand', workspace.accent);
    button.append(span('logo'), `${workspace.name} `, badge);
    button.addEventListener('click', () => {
      this.current = workspace;
      keepInAddress('workspace', workspace.id); // or a reload would open the other workspace's card
      this.#draw();
      changed();
    });

    this.#buttons.push({workspace, button, badge});
    return button;
  }

  /** Frames carry only the total, so the counts by workspace are fetched: one request at a time. */
  async #refresh() {
    this.#stale = true;
    if (this.#fetching) return;

    this.#fetching = true;
    while (this.#stale && this.#herald.state === 'open') {
      const herald = this.#herald;
      const {userId} = herald;
      this.#stale = false;

      const counts = await herald.counts().catch(() => undefined);
      if (counts && herald.userId === userId) this.#counts = counts;
      this.#stale ||= !counts;
      this.#draw();

      await new Promise((done) => setTimeout(done, counts ? PAUSE : RETRY));
    }
    this.#fetching = false;
  }

  /** A badge counts what that workspace's bell does: its own notifications, and those without a workspace. */
  #draw() {
    const {unread = 0, workspaces: byId = {}} = this.#counts ?? {};
    const inNone = unread - Object.values(byId).reduce((sum, count) => sum + count, 0);

    for (const {workspace, button, badge} of this.#buttons) {
      const count = inNone + (byId[workspace.id] ?? 0);
      badge.textContent = count > 99 ? '99+' : String(count || '');
      button.title = count ? `${count} unread` : '';
      button.ariaPressed = String(workspace === this.current);
    }
  }
}
