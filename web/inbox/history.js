import {CROSS, h, icon, say} from './dom.js';

/**
 * @typedef {import('./steps.js').Step} Step
 * @typedef {{step?: Step, saving?: boolean, name?: string, failed?: string}} Notice tells of a step, or has only the text `name`; `failed` names a text too
 */

const MOST = 100; // steps that can be undone

/** The text for a step that has failed. */
const FAILURES = /** @type {Record<string, string>} */ ({
  'did-archive': 'archive-failed', 'did-read': 'read-failed', muted: 'action-failed', unmuted: 'action-failed',
});

/** The user's last steps, and the notice that confirms the newest once it is stored, and offers to undo it. */
export class History {
  #said = h('p', '', {role: 'status', dir: 'auto'}); // always there, because screen readers announce only changes
  #subject = h('bdi', 'undo-subject', {ariaLive: 'polite'});
  #problem = h('p', 'action-said', {role: 'alert', dir: 'auto'});
  #undo = h('button', 'undo', {ariaKeyShortcuts: 'z', onclick: () => this.undo()});
  #dismiss = h('button', 'dismiss', {onclick: () => this.#hide()}, icon(CROSS));
  node = h('div', 'undo-notice', {}, h('div', '', {}, this.#said, this.#subject), this.#undo, this.#dismiss);

  #changed;
  #focus;
  #steps = /** @type {Step[]} */ ([]);
  #outdated = /** @type {Set<number>} */ (new Set()); // ids that were recalled or edited since the first step
  #undoing = Promise.resolve();
  #queued = 0; // steps that wait to be undone, and so still need #outdated
  #notice = /** @type {Notice} */ ({});
  #announced = this.#notice;
  #wipes = 0; // a step from before the last one may be another user's

  /**
   * @param {(acted?: boolean) => void} changed draws the inbox at once; `acted`: the user has just changed rows
   * @param {(key?: Step['key']) => void} focus gives the focus to a row, or keeps it in the panel
   */
  constructor(changed, focus) {
    this.#changed = changed;
    this.#focus = focus;
  }

  /** @param {Step} step */
  async add(step) {
    const before = this.#notice;
    const wipes = this.#wipes;
    const notice = {step, saving: true};
    this.#steps = [...this.#steps.slice(1 - MOST), step];
    this.#notice = notice;
    this.#changed(true);

    const stored = await step.outcome;
    notice.saving = false;
    if (wipes !== this.#wipes) return;

    if (!step.count()) {
      this.#steps = this.#steps.filter((other) => other !== step);
      if (this.#notice === notice) this.#notice = step.name === 'did-archive' && !step.key ? {name: 'did-nothing'} : before;
    }

    // A failure is told even if the user has gone on.
    if (!stored) {
      this.#fail(step, FAILURES[step.name] ?? 'did-fail', () => {
        if (step.count() && !this.#steps.includes(step)) this.#steps.push(step);
        return {step};
      });
    }

    this.#changed();
  }

  /** Undoes the newest step that is not undone yet. Returns whether there is one. */
  undo() {
    const steps = this.#steps;
    const told = this.#notice.step;
    const at = told && steps.includes(told) ? steps.indexOf(told) : steps.length - 1;
    const [step] = steps.splice(at, 1);
    if (!step) return false;

    // The line stays, or the panel would shrink, and the second click of a double click would close it.
    const notice = {saving: true};
    this.#focus(); // the button disappears
    this.#notice = notice;
    this.#changed();
    this.#queued++;
    this.#undoing = this.#undoing.then(() => this.#restore(step, notice));

    return true;
  }

  /** @param {number} id of a notification that was recalled or edited */
  outdate(id) { if (this.#steps.length || this.#queued) this.#outdated.add(id); }

  /** @param {boolean} [wipe] also tell nothing of the steps that are still on their way */
  clear(wipe) {
    if (wipe) this.#wipes++;
    this.#steps = [];
    this.#outdated = new Set();
    this.#notice = {};
  }

  /**
   * @param {(name: string, count?: number) => string} text
   * @param {() => (Node|string)[]} exceptions the sentence that follows "Muted"
   */
  draw(text, exceptions) {
    const {step, saving, name, failed} = this.#notice;
    const count = step?.holds?.() === false ? 0 : step?.count();
    const isMute = Boolean(step?.holds) || name === 'muted' || name === 'unmuted';

    const said = h('p', '');
    if (name) said.append(text(name));
    else if (step && count && !saving) said.append(isMute ? text(step.name) : text(step.name, count));
    if (said.textContent && (name ?? step?.name) === 'muted') said.append(...exceptions());

    // Screen readers also tell of a step whose text is that of the last one.
    if (said.textContent !== this.#said.textContent || this.#notice !== this.#announced) this.#said.replaceChildren(...said.childNodes);
    this.#announced = this.#notice;
    this.#said.ariaBusy = String(Boolean(saving));

    say(this.#subject, (count && !isMute && !failed && step?.subject) || '');
    say(this.#problem, failed ? text(failed) : '');
    if (!failed) this.#problem.remove();
    else if (!this.#problem.parentNode) this.#said.after(this.#problem);

    const offersEarlier = Boolean(name || failed) && this.#steps.length > 0;
    say(this.#undo, text(count ? 'undo' : 'undo-earlier'));
    this.#undo.hidden = !count && !offersEarlier;
    this.#undo.part.toggle('mute-undo', isMute);
    this.#dismiss.title = text('close');

    const empty = !name && !count && !saving && !failed;
    this.#dismiss.hidden = empty;
    this.node.classList.toggle('empty', empty);
    this.node.part.toggle('mute-notice', isMute);
  }

  /**
   * @param {Step} step
   * @param {Notice} notice shown meanwhile
   */
  async #restore(step, notice) {
    const wipes = this.#wipes;
    await step.outcome;

    const outcome = step.undo(this.#outdated);
    this.#queued--;
    this.#changed(true);
    this.#focus(step.key);

    const stored = await outcome;
    notice.saving = false;
    if (wipes !== this.#wipes) return;

    const name = {muted: 'unmuted', unmuted: 'muted'}[step.name] ?? 'undone';
    if (stored) {
      if (!this.#notice.step) this.#notice = {name};
    } else {
      if (step.count()) this.#steps.push(step); // so that the user can try again
      this.#fail(step, 'did-fail', () => {
        this.#steps = this.#steps.filter((other) => other !== step);
        return {name};
      });
    }

    this.#changed();
  }

  /**
   * Shows a failure, until the user goes on or the request turns out to have gone through.
   *
   * @param {Step} step
   * @param {string} failed the name of the text
   * @param {() => Notice} succeeded corrects the steps, and returns the notice that replaces the failure
   */
  async #fail(step, failed, succeeded) {
    const notice = {step, failed};
    const isShown = () => this.#notice === notice;
    this.#notice = notice;

    const stored = await step.recover(isShown);
    if (!stored || !isShown()) return;

    this.#notice = succeeded();
    this.#changed();
  }

  #hide() {
    this.#focus();
    this.#notice = {};
    this.#changed();
  }
}
