import {h, say} from '../dom.js';

/** @typedef {import('./rules.js').Schedule} Schedule */

const DIGEST_AT = '09:00'; // the gateway's default

/** @param {import('./rules.js').Row} row */
export const scheduleOf = ({schedule}) => schedule?.chosen || schedule?.inherited;

/**
 * Fills a row's menu of schedules. What the row inherits is one of the choices, so that none is listed twice.
 *
 * @param {HTMLSelectElement} select
 * @param {import('./rules.js').Timing} timing
 * @param {Schedule[]} schedules
 * @param {(name: string) => string} text
 * @param {(schedule: Schedule|'') => void} change
 */
export function drawSchedule(select, {chosen, inherited}, schedules, text, change) {
  const values = inherited ? schedules : ['', ...schedules];

  select.length = values.length;
  values.forEach((value, i) => {
    const name = text(value || 'as-sent');
    select.options[i].value = value;
    say(select.options[i], value && value === inherited ? text('schedule-inherited').replace('{name}', name) : name);
  });

  const current = chosen || inherited;
  if (select.value !== current) select.value = current;
  select.onchange = () => change(select.value === inherited ? '' : /** @type {Schedule|''} */ (select.value));
}

/** When digests come. */
export class Schedules {
  #text;
  #digestAt = ''; // as drawn

  #title = h('h3', 'schedules-title', {id: 'schedules-title'});
  #hint = h('p', 'schedules-hint');
  #timeLabel = h('span', '');
  #zone = h('span', 'digest-zone');
  #time = h('input', 'digest-at', {type: 'time'});
  node = h('div', 'schedules', {role: 'group', hidden: true},
    this.#title, this.#hint, h('label', 'schedule-row', {}, h('span', '', {}, this.#timeLabel, this.#zone), this.#time));

  /**
   * @param {(name: string) => string} text
   * @param {(digestAt: string) => void} saveTime
   */
  constructor(text, saveTime) {
    this.#text = text;
    this.node.setAttribute('aria-labelledby', this.#title.id);

    const time = this.#time;
    const save = () => {
      if (time.value && time.value !== this.#digestAt) saveTime(time.value);
    };

    // WebKit fires `change` only when the field loses the focus, and the panel may be gone by then.
    time.oninput = save;
    time.onchange = save;
    time.onblur = () => { time.value = this.#digestAt; };
  }

  /**
   * @param {import('./rules.js').Row[]} rows none if the table has no e-mail
   * @param {import('./rules.js').Options|undefined} options
   * @param {string|undefined} digestAt
   */
  draw(rows, options, digestAt) {
    const text = this.#text;
    this.node.hidden = !rows.some((row) => row.schedule);
    say(this.#hint, rows.map(scheduleOf).includes('weekly') ? text('weekly-hint') : '');
    say(this.#title, text('schedules'));
    say(this.#timeLabel, text('digest-at'));
    say(this.#zone, options ? `${text('timezone')}: ${options.timezone.replace(/_/g, ' ')}` : '');

    // Writing even the same value would interrupt a user who is typing.
    const time = digestAt ?? DIGEST_AT;
    if (time !== this.#digestAt && time !== this.#time.value) this.#time.value = time;
    this.#digestAt = time;
  }
}
