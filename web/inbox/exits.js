import {hit} from './links.js';

/**
 * Lets the keyboard leave a feed, which may be endless: with Ctrl+Home and Ctrl+End, and with Tab after one row.
 *
 * @param {HTMLElement} panel
 * @param {HTMLElement} scroller
 */
export function offerExits(panel, scroller) {
  let current = /** @type {HTMLElement|undefined} */ (undefined); // the row that last had the focus
  let skipped = /** @type {HTMLElement[]} */ ([]);

  const restore = () => { for (const node of skipped.splice(0)) node.inert = false; };

  panel.addEventListener('focusin', (e) => {
    current = hit(e, 'article[part~="item"]') ?? current;
    restore();
  });

  panel.addEventListener('keydown', (e) => {
    const inRow = hit(e, 'article[part~="item"]');
    restore();

    if (e.key === 'Tab' && current?.isConnected && (inRow || e.shiftKey)) {
      const stops = /** @type {HTMLElement[]} */ ([...scroller.querySelectorAll('article, [part~="older"]:not(:focus)')]);
      const older = !current.nextSibling && scroller.lastChild; // it follows the last row
      skipped = stops.filter((node) => node !== current && node !== older);

      for (const node of skipped) node.inert = true;
      setTimeout(restore);
    }

    if (inRow && e.ctrlKey && (e.key === 'Home' || e.key === 'End') && (!hit(e, 'slot') || hit(e, 'a'))) {
      e.preventDefault();
      (controlBeside(panel, e.key === 'End') ?? panel).focus();
    }
  });
}

/**
 * @param {HTMLElement} panel
 * @param {boolean} after the list; otherwise before it
 */
function controlBeside(panel, after) {
  const around = after ? '[part~="scroller"] ~ *' : '[part~="header"]';
  const controls = /** @type {HTMLElement[]} */ ([...panel.querySelectorAll(`${around} :is(button, input)`)]);

  return controls.filter((node) => node.tabIndex >= 0 && node.checkVisibility()).at(after ? 0 : -1);
}
