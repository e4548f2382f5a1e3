// The demo's streamed answer. Each answer is a resource of its own, which the page's address names.
//
// The page also plays the backend, so a reload interrupts the writer. It continues at the end of the stored list, and
// each word's ID keeps a second tab from adding that word again.
import {Pane} from './pane.js';
import {showText} from './redraw.js';
import {keepInAddress} from './scenes.js';

const TEXT = 'Each word of this answer is one append. Herald keeps the words in a list, so a page that reloads gets the '
  + 'beginning again, and a page that was offline gets only what it lacks. No word is lost or repeated. At the end, '
  + 'one plain update replaces the list with the whole text.';
const WORDS = TEXT.split(/(?= )/);
const PAUSE = 200; // ms between words, which leaves time for a reload

export default class Answer {
  hint = 'Reload the page while the answer arrives, or cut the network below.';
  action = 'Ask again';
  panes;

  #stage;
  #about = ''; // '' once the page is closed
  #writing = false;
  #complete = false;

  /** @param {import('./pane.js').LiveStage} stage */
  constructor(stage) {
    this.#stage = stage;
    this.panes = stage.users.map((user) => new Pane(user, 'answer'));
  }

  start() {
    return this.#open(new URLSearchParams(location.search).get('answer')?.match(/^\d{1,16}$/)?.[0]);
  }

  act() {
    return this.#open(undefined, 'Each answer has a name of its own, so it needs a new grant.');
  }

  close() {
    this.#about = '';
  }

  /** @param {string} [id] of the answer @param {string} [explanation] */
  async #open(id = String(Date.now()), explanation) {
    const {users, post, postAndShow} = this.#stage;
    const about = this.#about = `demo:answer:${id}`;
    const grant = {about, allow: users.map((user) => user.id)};
    keepInAddress('answer', id);

    try {
      await postAndShow('live/access', grant, explanation);
    } finally {
      this.#writing = this.#complete = false;

      for (const pane of this.panes) {
        pane.clear('Connecting…');

        // A hidden tab must hear of the answer's end too, or its writer would go on.
        pane.watch(about, (update) => this.#show(pane, about, update), {background: true, renew: () => post('live/access', grant)});
      }
    }
  }

  /** @param {Pane} pane @param {string} about @param {{messages: unknown[]}} update */
  #show({content, note}, about, {messages}) {
    const complete = messages[0] === TEXT;

    showText(content, messages.filter((message) => typeof message === 'string').join(''));
    note.textContent = complete ? 'Complete, as one plain update.' : `${messages.length} of ${WORDS.length} words`;

    this.#complete ||= complete;
    if (this.#writing || this.#complete) return;

    this.#writing = true;
    this.#write(about, messages.length).catch(this.#stage.fail);
  }

  /** @param {string} about @param {number} first the index of the first word that the list lacks */
  async #write(about, first) {
    const {post, postAndShow} = this.#stage;
    const isWanted = () => this.#about === about && !this.#complete;

    for (let index = first; index < WORDS.length && isWanted(); index++) {
      await (index === first ? postAndShow : post)('live', {about, append: [WORDS[index]], id: `word-${index}`});
      await new Promise((done) => setTimeout(done, PAUSE));
    }

    if (isWanted()) await postAndShow('live', {about, message: TEXT});
  }
}
