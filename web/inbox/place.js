const GAP = 8; // px between the bell, the panel and the window's edges
const ROOM = 360; // px; with less below the bell, the panel may open above it
const PHONE = '(max-width: 480px), (max-height: 480px)';

/**
 * Keeps an open panel at its bell, or on a phone shows it as a modal sheet.
 *
 * @param {HTMLElement} panel
 * @param {HTMLElement} bell
 * @param {AbortSignal} signal aborts when the panel closes
 */
export function present(panel, bell, signal) {
  const follow = () => {
    panel.ariaModal = matchMedia(PHONE).matches ? 'true' : null;
    place(panel, bell);
  };
  const onBackdrop = (/** @type {MouseEvent} */ e) => panel.ariaModal && e.target === panel && e.clientY < panel.offsetTop;
  follow();
  addEventListener('resize', follow, {signal});
  addEventListener('scroll', follow, {signal, capture: true, passive: true});
  panel.addEventListener('click', (e) => onBackdrop(e) && panel.hidePopover(), {signal});
  panel.addEventListener('wheel', (e) => onBackdrop(e) && e.preventDefault(), {signal});
  // The sheet covers the page, so Tab must not end there.
  panel.addEventListener('keydown', (e) => e.key === 'Tab' && setTimeout(() => panel.ariaModal && !panel.matches(':focus-within') && panel.focus()), {signal});
  signal.addEventListener('abort', () => { panel.ariaModal = null; });
}

/**
 * Puts the panel below the bell, or above it where there is more room.
 *
 * @param {HTMLElement} panel
 * @param {HTMLElement} bell
 */
function place(panel, bell) {
  const {top, bottom, left, right} = bell.getBoundingClientRect();
  const below = innerHeight - bottom;
  const under = below >= ROOM || below >= top;
  const atEnd = left + right > innerWidth;
  panel.style.cssText = `--_top: ${under ? `${bottom + GAP}px` : 'auto'}; --_bottom: ${under ? 'auto' : `${innerHeight - top + GAP}px`};`
    + `--_room: ${(under ? below : top) - 2 * GAP}px; --_x: ${atEnd ? right : left}px; --_align: ${Number(atEnd)}`;
}
