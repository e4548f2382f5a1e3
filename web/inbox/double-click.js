/**
 * Ignores the second click of a double click if the first one has moved or removed its target. It would hit whatever
 * has taken that place.
 *
 * @param {HTMLElement} container
 */
export function guardDoubleClicks(container) {
  let hasMoved = () => false;
  let stray = false;

  container.addEventListener('mousedown', (e) => {
    stray = e.detail > 1 && hasMoved();
    if (stray) return e.preventDefault(); // a menu would open

    const target = /** @type {Element} */ (e.target);
    const {top} = target.getBoundingClientRect();
    hasMoved = () => target.getBoundingClientRect().top !== top;
  }, {capture: true});

  container.addEventListener('click', (e) => {
    if (!stray || !e.detail) return; // a key's click has no count

    e.preventDefault();
    e.stopPropagation();
  }, {capture: true});
}
