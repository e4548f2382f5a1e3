// The demo's public price, which a visitor and a user watch without a grant.
import {Pane} from './pane.js';

const ABOUT = 'herald-demo:price'; // internal/live/public.go has the same name
const FIRST_PRICE = 100;
const STEP = 5;

const dollars = new Intl.NumberFormat('en', {style: 'currency', currency: 'USD'});

export default class Price {
  hint = 'The visitor has a connection without a login. Nobody needs a grant for a public resource.';
  action = `Bid $${STEP} more`;
  panes;

  #stage;
  #visitor;
  #price = FIRST_PRICE; // in place of a database

  /** @param {import('./pane.js').LiveStage} stage */
  constructor(stage) {
    this.#stage = stage;
    this.#visitor = stage.connectVisitor();
    this.panes = [{id: 'A visitor', herald: this.#visitor}, stage.users[0]].map((user) => new Pane(user, 'price'));
    this.panes[0].content.role = 'status';
  }

  async start() {
    for (const pane of this.panes) pane.watch(ABOUT, ({message}) => this.#show(pane, message?.price));
  }

  async act() {
    const price = this.#price + STEP;

    await this.#stage.postAndShow('live', {about: ABOUT, message: {price}}, 'An ordinary update reaches visitors and users alike.');
    this.#price = price;
  }

  close() {
    this.#visitor.close();
  }

  /** @param {Pane} pane @param {unknown} price can be any JSON, because a terminal can send an update too */
  #show({content, note}, price) {
    const hasBid = typeof price === 'number';

    this.#price = hasBid ? price : FIRST_PRICE;
    content.textContent = dollars.format(this.#price);
    note.textContent = hasBid ? 'The highest bid for a brass desk lamp' : 'The starting price of a brass desk lamp';
  }
}
