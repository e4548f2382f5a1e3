// Which notifications of a burst get a toast.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {Toasts} from '../../inbox/toasts.js';

const node = () => ({setAttribute() {}, addEventListener() {}, append() {}, replaceChildren() {}, querySelectorAll: () => []});
globalThis.document = {createElement: node, createElementNS: node};

test('a collapse key replaces only a toast of its own workspace', (t) => {
  t.mock.timers.enable({apis: ['setTimeout']});

  const shown = [];
  const draw = ({id}) => {
    shown.push(id);
    return {nodes: []};
  };
  const burst = ['acme', undefined, 'beta', 'acme', undefined].map((workspace, i) => ({id: i + 1, workspace, collapseKey: 'build'}));

  new Toasts({items: {draw, text: String, opener: {attach() {}}}}, new Set()).show(burst);
  assert.deepEqual(shown, [3, 4, 5]);
});
