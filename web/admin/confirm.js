// The dialog in which an action says what it will do, and the line that then says what has happened.
import { $ } from './format.js';

const dialog = /** @type {HTMLDialogElement} */ ($('confirm'));

/**
 * confirm reports whether the reader agrees. Cancel has the focus, so that a stray Enter does nothing.
 * @param {string} question @param {string} action the button's label @param {Node[]} content
 * @param {{refusal?: string, irreversible?: boolean}} [how] `refusal` is the label of Cancel
 * @returns {Promise<boolean>}
 */
export function confirm(question, action, content, { refusal = 'Cancel', irreversible = false } = {}) {
  $('question').textContent = question;
  $('proceed').textContent = action;
  $('proceed').classList.toggle('danger', irreversible);
  $('cancel').textContent = refusal;
  $('plan').replaceChildren(...content);
  dialog.showModal();
  $('cancel').focus({ preventScroll: true });

  return new Promise((resolve) => {
    dialog.onsubmit = () => resolve(true);
    dialog.onclose = () => {
      if (!dialog.open) resolve(false);
    };
  });
}

export const dismiss = () => dialog.close();

/** @param {string} level @param {string} text */
export function progress(level, text) {
  $('progress').dataset.level = level;
  $('progress').textContent = text;
}

$('cancel').onclick = dismiss;
