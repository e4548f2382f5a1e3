import {h, say} from '../dom.js';
import {PauseNotice} from '../pause-notice.js';
import {withName} from './label.js';

const HOUR = 3_600_000; // ms
const MORNING = 9; // the hour at which a pause until tomorrow or until a date ends
const DAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];

/** @param {number} days after today */
function morningAfter(days) {
  const today = new Date();
  return new Date(today.getFullYear(), today.getMonth(), today.getDate() + days, MORNING);
}

/** The local date, as a date field writes it. @param {Date} date */
const dateOf = (date) => new Date(Number(date) - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 10);

/**
 * @param {number} index in DAYS
 * @param {string} locale
 * @param {'short'|'long'} weekday
 */
const dayName = (index, locale, weekday) => new Date(2024, 0, 1 + index).toLocaleDateString(locale, {weekday}); // it began on a Monday

/** The notice of a pause, and the section in which the user starts one or chooses weekdays. */
export class Pause {
  #text;
  #save;
  #notice;
  #longest = 0; // ms
  #title = h('span', '');
  #chosenDays = h('span', 'pause-summary');
  #hint = h('p', 'pause-hint');
  #hour = h('button', 'pause-choice', {type: 'button', onclick: () => this.#pauseUntil(new Date(Date.now() + HOUR))});
  #morning = h('button', 'pause-choice', {type: 'button', onclick: () => this.#pauseUntil(morningAfter(1))});
  #dateLabel = h('span', '');
  #date = h('input', 'pause-date', {type: 'date', required: true, onfocus: () => this.#limit()});
  #start = h('button', 'pause-choice');
  #form = h('form', '', {}, h('label', '', {}, this.#dateLabel, this.#date), this.#start);
  #choices = h('div', 'pause-choices', {}, this.#hint, this.#hour, this.#morning, this.#form);
  #daysTitle = h('legend', '');
  #daysHint = h('p', 'pause-hint');
  #days = DAYS.map((value) => ({
    box: h('input', '', {type: 'checkbox', value, onchange: () => this.#saveDays()}),
    name: h('span', '', {ariaHidden: 'true'}),
  }));
  #summary = h('summary', 'pause-title', {}, this.#title, this.#chosenDays);
  #section = h('details', 'pause', {}, this.#summary, this.#choices,
    h('fieldset', 'pause-days', {}, this.#daysTitle,
      h('div', '', {}, ...this.#days.map(({box, name}) => h('label', 'pause-day', {}, box, name))), this.#daysHint));

  node;

  /**
   * @param {(name: string) => string} text
   * @param {(patch: import('./rules.js').Patch) => void} save
   * @param {() => void} changed
   */
  constructor(text, save, changed) {
    this.#text = text;
    this.#save = save;
    this.#notice = new PauseNotice(() => save({pausedUntil: null}), changed);
    this.node = h('div', '', {}, this.#notice.node, this.#section);

    this.#section.ontoggle = changed; // the limits may be a day old
    this.#form.onsubmit = (event) => {
      event.preventDefault();
      this.#pauseUntil(new Date(`${this.#date.value}T0${MORNING}:00`));
    };
  }

  /**
   * @param {import('./store.js').Snapshot} snapshot of the general preferences
   * @param {boolean} mailed whether the panel offers email
   * @param {string} locale
   */
  draw({preferences: {pausedUntil, pausedDays = []}, options}, mailed, locale) {
    const text = this.#text;
    this.#notice.draw(pausedUntil, text, locale);
    this.#section.hidden = options?.longestPause === undefined;
    this.#longest = (options?.longestPause ?? 0) * 1000;

    const morning = morningAfter(1).toLocaleTimeString(locale, {timeStyle: 'short'});
    this.#morning.title = morning;

    say(this.#title, text('pause'));
    say(this.#hint, mailed ? `${text('pause-hint')} ${text('pause-email-hint')}` : text('pause-hint'));
    say(this.#hour, text('pause-hour'));
    say(this.#morning, text('pause-morning'));
    say(this.#dateLabel, `${text('pause-date')} (${morning})`);
    say(this.#start, text('pause-start'));
    this.#limit();

    say(this.#chosenDays, pausedDays.map((day) => dayName(DAYS.indexOf(day), locale, 'short')).join(' · '));
    say(this.#daysTitle, text('pause-days'));
    this.#daysHint.replaceChildren(...withName(text('pause-days-hint'), options?.timezone.replace(/_/g, ' ') ?? ''));

    for (const [i, {box, name}] of this.#days.entries()) {
      box.checked = pausedDays.includes(box.value);
      box.disabled = !box.checked && pausedDays.length === DAYS.length - 1; // one day must stay free
      box.ariaLabel = dayName(i, locale, 'long');
      say(name, dayName(i, locale, 'short'));
    }
  }

  /** Offers only the pauses that the gateway accepts. */
  #limit() {
    const latest = Date.now() + this.#longest;
    let days = 0;
    while (Number(morningAfter(days + 1)) <= latest) days++;

    this.#choices.hidden = this.#longest < HOUR;
    this.#morning.hidden = days < 1;
    this.#form.hidden = days < 2;

    // Writing even the same limits would interrupt a user who is typing.
    const [min, max] = [dateOf(morningAfter(1)), dateOf(morningAfter(days))];
    if (this.#date.min !== min || this.#date.max !== max) Object.assign(this.#date, {min, max});
  }

  /** @param {Date} end */
  #pauseUntil(end) {
    this.#save({pausedUntil: end.toISOString()});
    this.#section.open = false;
    this.#summary.focus();
  }

  #saveDays() {
    const days = this.#days.filter(({box}) => box.checked).map(({box}) => box.value);
    this.#save({pausedDays: days.length ? days : null});
  }
}
