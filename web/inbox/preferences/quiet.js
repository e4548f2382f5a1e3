import {h, say} from '../dom.js';
import {ownZone, selectZone} from './zone.js';

/** @typedef {import('./rules.js').QuietHours} QuietHours */

/** The switch for quiet hours, and their times and zone. */
export class Quiet {
  #text;
  #save;
  #hours = /** @type {QuietHours|undefined} */ (undefined); // as drawn
  #last = /** @type {QuietHours|undefined} */ (undefined); // what the switch brings back
  #userZone = /** @type {string|undefined} */ (undefined); // for quiet hours without a zone
  #same = false; // the two times, which the gateway would reject
  #labels = /** @type {Map<string, HTMLElement>} */ (new Map());
  #switch = h('input', 'quiet-switch', {type: 'checkbox', role: 'switch', onchange: () => this.#toggle()});
  #from = h('input', 'from', {type: 'time'});
  #to = h('input', 'to', {type: 'time'});
  #zone = h('select', 'timezone');
  #problem = h('p', 'quiet-said', {role: 'status'});
  #fields = h('div', 'quiet-fields', {},
    h('label', '', {}, this.#label('from'), this.#from), h('label', '', {}, this.#label('to'), this.#to),
    h('label', '', {}, this.#label('timezone'), this.#zone), this.#problem);
  node = h('div', 'quiet', {},
    h('label', 'quiet-label', {}, this.#label('quiet'), this.#switch), h('p', 'quiet-hint', {}, this.#label('quiet-hint')), this.#fields);

  /**
   * @param {(name: string) => string} text
   * @param {(hours: QuietHours|null) => void} save
   */
  constructor(text, save) {
    this.#text = text;
    this.#save = save;
    // WebKit fires `change` only when a time field loses the focus, and the panel may be gone by then.
    for (const field of [this.#from, this.#to, this.#zone]) field.oninput = field.onchange = () => this.#change();
    // Times that could not be saved must not look as if they were.
    this.#fields.addEventListener('focusout', ({relatedTarget}) => {
      if (!this.#fields.contains(/** @type {Node|null} */ (relatedTarget))) this.#fill();
    });
  }

  /**
   * @param {QuietHours|undefined} hours
   * @param {boolean} loaded
   * @param {import('./rules.js').Options} [options] of the general preferences
   */
  draw(hours, loaded, options) {
    for (const [name, node] of this.#labels) say(node, this.#text(name));
    this.node.hidden = !loaded;
    this.#last = loaded ? hours ?? this.#last : undefined;
    this.#fields.hidden = !(this.#switch.checked = Boolean(hours));
    const drawn = this.#hours;
    const drawnZone = this.#shownZone;
    this.#hours = hours;
    this.#userZone = options?.timezoneSource === 'default' ? undefined : options?.timezone;
    if (hours?.from !== drawn?.from || hours?.to !== drawn?.to || this.#shownZone !== drawnZone) this.#fill();
    this.#warn();
  }

  get #shownZone() { return this.#hours?.timezone ?? this.#userZone ?? 'UTC'; }

  /** @param {string} name of a text */
  #label(name) {
    const node = h('span', '');
    this.#labels.set(name, node);
    return node;
  }

  #fill() {
    const {from = '', to = ''} = this.#hours ?? {};
    // Writing even the same value would interrupt a user who is typing.
    if (this.#from.value !== from) this.#from.value = from;
    if (this.#to.value !== to.replace('24:', '00:')) this.#to.value = to.replace('24:', '00:');
    if (this.#hours) selectZone(this.#zone, this.#shownZone);
    else this.#zone.replaceChildren();
    this.#same = false;
    this.#warn();
  }

  #warn() {
    this.#to.ariaInvalid = String(this.#same);
    say(this.#problem, this.#same ? this.#text('quiet-same') : '');
  }

  #toggle() {
    const hours = this.#last ?? {from: '22:00', to: '07:00', timezone: ownZone()};

    this.#save(this.#switch.checked ? {...hours, ...(!hours.timezone && !this.#userZone && {timezone: ownZone()})} : null);
  }

  #change() {
    const from = this.#from.value;
    const to = from === '00:00' && this.#to.value === from ? '24:00' : this.#to.value; // the whole day
    this.#same = from !== '' && from === to;
    this.#warn();
    const timezone = this.#zone.value;
    const saved = from === this.#hours?.from && to === this.#hours.to && timezone === this.#shownZone;
    const followsUser = !this.#hours?.timezone && timezone === this.#userZone;
    if (from && to && !this.#same && !saved) this.#save(followsUser ? {from, to} : {from, to, timezone});
  }
}
