import {hit, likeLink, linkIn, openTab, safe} from './links.js';

/** @typedef {import('./content.js').Notification} Notification */

/**
 * Opens notifications and their actions' links, and tells the page. Apps route in `notificationclick` and
 * `notificationaction`, so neither fires when the user wants to keep the page: `notificationopen` does.
 */
export class Opener {
  #host;
  #translate;
  #markRead;

  /**
   * @param {HTMLElement & {hide(): void}} host
   * @param {(n: Notification) => Notification} translate
   * @param {(id: number) => void} markRead
   */
  constructor(host, translate, markRead) {
    this.#host = host;
    this.#translate = translate;
    this.#markRead = markRead;
  }

  /**
   * Makes an item or a toast open its notification.
   *
   * @param {HTMLElement} row
   * @param {() => Notification} current
   * @param {() => void} [done]
   * @param {(id: number) => void} [markRead]
   */
  attach(row, current, done, markRead = this.#markRead) {
    // A renderer may draw no link, and leave the message's URL to the app's router.
    const urlOf = () => linkIn(row)?.href ?? safe(this.#translate(current()).message?.url);

    Object.assign(row, likeLink(urlOf, (e, elsewhere) => {
      this.#open(this.#translate(current()), e, elsewhere, urlOf(), markRead);
      done?.();
    }));
  }

  /**
   * Follows an action that the gateway has stored.
   *
   * @param {Notification} n
   * @param {import('./content.js').Action} action whose `url` is safe
   * @param {string} [elsewhere]
   */
  follow(n, {id, url}, elsewhere) {
    const detail = {notification: this.#translate(n), action: id};

    if (elsewhere) {
      openTab(elsewhere);
      this.#fire('notificationopen', detail, elsewhere);
    } else if (this.#fire('notificationaction', detail, url) && url) {
      this.#host.hide();
      location.assign(url);
    }
  }

  /** @param {Event} e the client's `notificationclick`, which the page's router gets like a click on an item */
  offerPush = (e) => {
    if (e.defaultPrevented) return;

    const {detail, url} = /** @type {CustomEvent & {url: string}} */ (e);
    if (!this.#fire(e.type, this.#translate(detail), url)) e.preventDefault();
  };

  /**
   * @param {Notification} notification
   * @param {Event} e
   * @param {string|undefined} elsewhere
   * @param {string|undefined} rowUrl
   * @param {(id: number) => void} markRead
   */
  #open(notification, e, elsewhere, rowUrl, markRead) {
    const link = /** @type {HTMLAnchorElement|undefined} */ (hit(e, 'a'));
    const keepsPage = elsewhere || link?.matches('[target="_blank"], [download]');
    const url = keepsPage ? undefined : link?.href || rowUrl;

    if (elsewhere) {
      if (!link?.href) openTab(elsewhere);
      this.#fire('notificationopen', {notification}, elsewhere);
    } else if (!this.#fire('notificationclick', notification, url, markRead)) {
      e.preventDefault();
      return;
    }

    if (notification.id) markRead(notification.id);
    if (link && !keepsPage) this.#host.hide();
  }

  /**
   * @param {string} type
   * @param {{id?: number, notification?: Notification}} detail
   * @param {string|undefined} url
   * @param {(id: number) => void} [markRead]
   * @returns {boolean} false if the page has prevented the default
   */
  #fire(type, detail, url, markRead = this.#markRead) {
    const event = new CustomEvent(type, {detail, bubbles: true, composed: true, cancelable: type !== 'notificationopen'});
    return this.#host.dispatchEvent(Object.assign(event, {url, markRead() { if (detail.id) markRead(detail.id); }}));
  }
}
