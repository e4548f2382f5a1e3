// A reader's actions in a list that keeps changing. AIM_SEEDS sets the number of seeds.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {Arrivals} from '../../inbox/arrivals.js';
import {Change} from '../../inbox/change.js';
import {History} from '../../inbox/history.js';
import {List} from '../../inbox/list.js';
import {MutableKinds} from '../../inbox/mutable-kinds.js';
import {Stack} from '../../inbox/stack.js';
import {markRow} from '../../inbox/steps.js';
import {SlowGateway} from './slow-gateway.mjs';

const node = () => ({setAttribute() {}, append() {}});
globalThis.document = {createElement: node, createElementNS: node};

const LABELS = {mention: 'Mentions', comment: 'Comments'};
const isRequest = (n) => Boolean(n.message.actions);
const isUrgent = (n) => !n.read && ['mention', 'billing'].includes(n.kind);
const sorted = (ids) => [...new Set(ids)].toSorted((a, b) => a - b);

class Reader {
  gateway = new SlowGateway();
  stack = new Stack();
  arrivals = new Arrivals();
  history = new History((acted) => this.draw(acted), () => {});
  catalogue = MutableKinds.of(this.gateway);
  list = new List(this.gateway, () => {});
  rows = [];
  pointed = false;
  markedElsewhere = new Set();
  done = []; // what can be undone: {ids, mark}

  constructor(seed) {
    let state = seed * 7919;
    this.random = (n) => (state = (state * 48271) % 2147483647) % n;
    this.stacked = seed % 4 > 0;

    for (let i = 0; i < 25; i++) this.publish();
    this.gateway.open();

    this.gateway.on('frame', ({type, id}) => {
      if (type !== 'recall') return;

      this.history.outdate(id);
      this.arrivals.recalled(id);
    });
  }

  pick(all) { return all[this.random(all.length || 1)]; }

  publish() {
    const comment = {kind: 'comment'};
    const sort = this.pick([comment, comment, comment, {kind: 'mention'}, {kind: 'billing'}, {kind: 'like', group: {key: 'likes'}},
      {kind: 'build', collapseKey: 'build'}, {kind: this.pick(['approval', 'comment']), message: {actions: [{id: 'yes'}]}}]);

    this.gateway.publish({about: `issue:${this.random(3)}`, workspace: this.pick([undefined, 'acme']), message: {}, ...sort});
  }

  draw(acted) {
    const {gateway, catalogue, pointed} = this;
    const single = this.list.snapshot.items.map((n) => ({key: n.id, n, read: Boolean(n.read)})).filter((row) => !Change.moves(gateway, row));
    const admitted = this.arrivals.admit(single, {pointed, scrolled: false});
    const stays = () => pointed;
    const heads = () => this.rows.filter((row) => !row.parent).map((row) => row.key);

    const before = heads();
    this.rows = this.stacked ? this.stack.rows(admitted, {catalogue, lang: 'en', stays}) : this.stack.sort(admitted, stays);
    const after = heads();
    if (this.stacked && after.length) catalogue.watch(() => {});

    assert.equal(new Set(this.rows.map((row) => row.key)).size, this.rows.length, 'two rows have one key');
    assert.ok(this.arrivals.count >= single.length - admitted.length, 'an arrival is held back in silence');
    if (pointed && !acted) assert.deepEqual(after.filter((key) => before.includes(key)), before.filter((key) => after.includes(key)));

    for (const {n, members} of this.rows.filter((row) => row.stacked && catalogue.ready)) {
      const items = members.map((row) => row.n);
      assert.equal(n, items.find(isRequest) ?? items.find(isUrgent) ?? items[0]);
    }
  }

  /** Lets the network move, and sometimes the backend or a second tab. */
  async tick(calm) {
    const id = this.pick([...this.gateway.stored.keys()]);
    const event = calm ? -1 : this.random(40);

    if (event === 0 || event === 1) this.publish();
    if (event === 2) this.gateway.recall(id);
    if (event === 3) this.list.older();
    if (event === 4) {
      this.markedElsewhere.add(id);
      this.gateway.store(id, this.pick([{read: true}, {archived: true}, {archived: false}]));
    }

    this.gateway.deliver(this.random);
    await new Promise(setImmediate);
    if (this.random(3)) this.draw();
  }

  /** Returns the ids that the page has marked. */
  async settle(mark, calm) {
    do await this.tick(calm); while (!this.gateway.idle);

    return sorted(this.gateway.writes.splice(0).map(({id, ...written}) => {
      assert.deepEqual(written, mark);
      return id;
    }));
  }

  async act() {
    const row = this.pick(this.rows);
    if (!row) return;

    const mark = this.pick([{archived: true}, {read: !row.read}]);
    const before = structuredClone([...this.gateway.stored.values()]);
    const onScreen = this.rows.filter((other) => other === row || other.parent === row.key).map(({n}) => n.id);
    const labels = (row.chips ?? []).slice(0, 3).map(({label}) => label);
    const heldFrom = this.arrivals.upTo;

    this.history.add(markRow(this.arrivals.limit(this.list.selection()), row, mark));
    const ids = await this.settle(mark);
    if (ids.length) this.done.push({ids, mark});

    assert.ok(ids.every((id) => id <= (row.members?.[0] ?? row).n.id), 'it marks an arrival');

    for (const n of before.filter(({id}) => this.gateway.stored.has(id) && !this.markedElsewhere.has(id))) {
      const arrived = row.members?.some((member) => member.n.id === n.id) || n.id <= Math.min(heldFrom, row.members?.[0].n.id);
      const inRow = row.stacked && mark.read !== false ? n.about === row.n.about && n.workspace === row.n.workspace && arrived : n.id === row.n.id;
      const unseen = (isRequest(n) || isUrgent(n)) && !onScreen.includes(n.id);
      const labelled = labels.includes(LABELS[n.kind] ?? n.kind);
      if (inRow && unseen && labelled && isRequest(n)) continue; // the label may have been another item's

      const wanted = Boolean(inRow) && !n.archived && n.read !== mark.read && (!unseen || labelled);
      assert.equal(ids.includes(n.id), wanted, `${JSON.stringify(mark)} on row ${row.key}, for ${JSON.stringify(n)}`);
    }

    this.draw();
  }

  async undo() {
    const last = this.done.pop();
    assert.equal(this.history.undo(), Boolean(last));
    if (!last) return;

    const [[name, value]] = Object.entries(last.mark);
    assert.deepEqual(await this.settle({[name]: !value}), last.ids);
    this.draw();
  }

  async live() {
    for (let step = 0; step < 60; step++) {
      const choice = this.random(12);

      if (choice < 2) await this.act();
      else if (choice === 2) await this.undo();
      else if (choice === 3) this.pointed = !this.pointed;
      else if (choice === 4) this.stack.toggle(this.pick(this.rows)?.key);
      else await this.tick();
    }

    do {
      this.list.older();
      await this.settle(undefined, true);
    } while (this.list.snapshot.more);

    const spell = (items) => items.map((n) => `${n.id} ${n.read ? 'read' : 'unread'}`);
    assert.deepEqual(spell(this.list.snapshot.items), spell([...this.gateway.stored.values()].filter((n) => !n.archived).toReversed()));
  }
}

test('an action changes only what the reader saw, and undo restores exactly that', async () => {
  const failures = [];

  const seeds = Array.from({length: Number(process.env.AIM_SEEDS ?? 150)}, (_, i) => i + 1);
  const rare = [621, 703, 882]; // a list that is emptied, and an arrival behind a replaced item

  for (const seed of [...seeds, ...rare]) {
    await new Reader(seed).live().catch((err) => failures.push(`seed ${seed}: ${err.message}`));
  }

  assert.equal(failures.length, 0, `${failures.length} seeds fail:\n${failures.slice(0, 8).join('\n')}`);
});

test('a collapse key takes over only a row of its own workspace', () => {
  const row = (id, workspace) => ({key: id, n: {id, workspace, collapseKey: 'build'}, read: false});
  const arrivals = new Arrivals();
  const free = {pointed: false, scrolled: false};

  arrivals.admit([row(2, 'beta'), row(1, 'acme')], free);
  arrivals.recalled(1);
  arrivals.recalled(2);

  const rows = arrivals.admit([row(5), row(4, 'acme'), row(3, 'beta')], free);
  assert.deepEqual(rows.map(({key}) => key), [5, 1, 2]);
});
