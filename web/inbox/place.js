const GAP = 8; // px between the bell, the panel and the window's edges
const ROOM = 360; // px; with less below the bell, the panel may open above it

/**
 * Puts the panel below the bell, or above it where there is more room.
 *
 * @param {HTMLElement} panel
 * @param {HTMLElement} bell
 */
export function place(panel, bell) {
  const {top, bottom, left, right} = bell.getBoundingClientRect();
  const below = innerHeight - bottom;
  const under = below >= ROOM || below >= top;
  const atEnd = left + right > innerWidth;
  panel.style.cssText = `--_top: ${under ? `${bottom + GAP}px` : 'auto'}; --_bottom: ${under ? 'auto' : `${innerHeight - top + GAP}px`};`
    + `--_room: ${(under ? below : top) - 2 * GAP}px; --_x: ${atEnd ? right : left}px; --_align: ${Number(atEnd)}`;
}
