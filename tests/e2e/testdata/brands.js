// Measures what the browser draws of the inbox and the preferences. Each function returns its findings.
{
  const pixel = /** @type {OffscreenCanvasRenderingContext2D} */ (new OffscreenCanvas(1, 1).getContext('2d', {willReadFrequently: true}));

  const painted = /** @type {Map<string, number[]>} */ (new Map());

  /** @param {string[]} colours the lowest first, on the page's own background */
  const paint = (...colours) => {
    const page = getComputedStyle(document.documentElement).color === 'rgb(0, 0, 0)' ? '#fff' : '#121212';
    const layers = [page, ...colours.filter((colour) => colour !== 'rgba(0, 0, 0, 0)')];
    if (!painted.has(String(layers))) {
      for (const colour of layers) Object.assign(pixel, {fillStyle: colour}).fillRect(0, 0, 1, 1);
      painted.set(String(layers), [...pixel.getImageData(0, 0, 1, 1).data].slice(0, 3));
    }
    return painted.get(String(layers)) ?? [];
  };

  /** WCAG 2.2, "relative luminance". @param {number[]} rgb */
  const luminance = (rgb) => rgb.map((v) => v / 255)
    .reduce((sum, v, i) => sum + [0.2126, 0.7152, 0.0722][i] * (v <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4), 0);

  /** @type {(node: Element|null) => string[]} */
  const backgrounds = (node) => (node
    ? [...backgrounds(node.parentElement ?? /** @type {ShadowRoot} */ (node.parentNode).host ?? null), getComputedStyle(node).backgroundColor] : []);

  /** @type {(colour: string, on: Element|null) => number} */
  const contrast = (colour, on) => {
    const both = [paint(...backgrounds(on), colour), paint(...backgrounds(on))].map((rgb) => luminance(rgb) + 0.05);
    return Math.max(...both) / Math.min(...both);
  };

  /** @type {(root: Document|ShadowRoot) => Element[]} */
  const within = (root) => [...root.querySelectorAll('*')].flatMap((node) => [node, ...node.shadowRoot ? within(node.shadowRoot) : []]);
  const drawn = () => within(document).filter((node) => node.getRootNode() !== document && node.checkVisibility() && !node.part.contains('said'));

  /** @type {(node: Element, frame: Element|null) => boolean} */
  const inside = (node, frame) => {
    const [box, room] = [node.getBoundingClientRect(), frame?.getBoundingClientRect()];
    return Boolean(room && box.left >= room.left && box.right <= room.right);
  };

  /** @param {string} [accent] which areas must have, and with it square corners and a serif font */
  const faults = (accent) => drawn().flatMap((node) => {
    const style = getComputedStyle(node);
    const before = getComputedStyle(node, '::before');
    const is = (/** @type {string[]} */ ...parts) => parts.some((name) => node.part.contains(name));
    const text = node.matches('[data-sign]') || [...node.childNodes].some((child) => child instanceof Text && child.data.trim());
    const dot = node.matches('[part~=unread] > [part~=read]');
    const on = node.matches('[role=switch]:checked');
    const area = dot ? before.backgroundColor : on || is('primary', 'badge') ? style.backgroundColor : is('channel') && !node.matches(':indeterminate') && style.accentColor;
    const tint = is('unread') && !node.matches(':hover') && paint(style.backgroundColor);
    const surface = tint && paint(...backgrounds(node.parentElement));
    return Object.entries({
      text: text && contrast(style.color, node) < 4.5,
      icon: is('icon') && contrast(style.color, node) < 3,
      dot: dot && contrast(before.borderTopColor, node) < 3,
      switch: on && Math.min(contrast(before.borderTopColor, node), contrast(style.borderTopColor, node.parentElement)) < 3,
      ring: node.matches(':focus-visible') && style.outlineStyle === 'solid' && contrast(style.outlineColor, parseFloat(style.outlineOffset) < 0 ? node : node.parentElement) < 3,
      place: is('channel') && !inside(node, node.closest('[part~=panel]')),
      area: accent && area && String(paint(area)) !== String(paint(accent)),
      tint: accent && tint && surface && paint(accent).some((v, i) => Math.abs(surface[i] + 0.07 * (v - surface[i]) - tint[i]) > 2),
      corner: accent && !is('avatar', 'picture', 'severity') && node.localName !== 'option' && style.borderTopLeftRadius !== '0px',
      font: accent && text && style.fontFamily !== 'serif',
    }).flatMap(([what, wrong]) => (wrong ? `${what} of ${node.part.value || node.localName} (${style.color})` : []));
  });

  /** Tries accents on each scheme's own surface, and on a surface of the other scheme. */
  const brandFaults = (accents = ['#ffd400', '#fff', '#000', '#f00', '#00f', '#0f0', '#f0f', '#767676', '#0a7cff']) => {
    const {style} = document.documentElement;
    const was = style.cssText;
    const found = [['light', ''], ['dark', ''], ['light', '#0f172a'], ['dark', '#fffbeb']].flatMap(([scheme, surface]) => accents.flatMap((accent) => {
      style.cssText = `color-scheme: ${scheme}; --herald-accent: ${accent}; --herald-radius: 0; --herald-font: 14px serif;`
        + (surface && `--herald-surface: ${surface}`);
      return [...new Set(faults(accent))].map((fault) => `${accent} on ${scheme} ${surface}: ${fault}`);
    }));
    style.cssText = was;
    return found.join('\n');
  };

  /** Tries the same with the rules that a browser without relative colours skips. */
  const fallbackFaults = () => {
    const [sheet] = document.querySelector('herald-inbox')?.shadowRoot?.adoptedStyleSheets ?? [];
    const at = [...sheet.cssRules].findIndex((rule) => rule instanceof CSSSupportsRule);
    const {cssText} = sheet.cssRules[at];
    const {style} = document.documentElement;
    const was = style.cssText;
    sheet.deleteRule(at);
    const found = ['light', 'dark'].flatMap((scheme) => ['#ffd400', '#001f5c', '#f00'].flatMap((accent) => {
      style.cssText = `color-scheme: ${scheme}; --herald-accent: ${accent}`;
      return faults().map((fault) => `${accent} on ${scheme}: ${fault}`);
    }));
    sheet.insertRule(cssText, at);
    style.cssText = was;
    return found.join('\n');
  };

  /** The initials that another avatar or a severity, with its ring, covers within 6 px of their centre. */
  const coveredInitials = () => drawn().filter((node) => node.matches('[part~=avatar][data-sign]')).filter((node) => {
    const [own, ...later] = [node, ...(node.parentElement?.children ?? [])]
      .filter((other, i) => !i || node.compareDocumentPosition(other) & Node.DOCUMENT_POSITION_FOLLOWING)
      .map((circle) => circle.getBoundingClientRect()).map(({x, y, width}) => ({x: x + width / 2, y: y + width / 2, r: width / 2}));
    return later.some(({x, y, r}) => Math.hypot(x - own.x, y - own.y) < r + 2 + 6);
  }).map((node) => node.getAttribute('data-sign')).join();

  /** The words of the kinds' labels that are on two lines. */
  const brokenWords = () => drawn().filter((node) => node.part.contains('kind-label')).flatMap(({firstChild}) => {
    const text = /** @type {Text} */ (firstChild);
    return [...text.data.matchAll(/\p{L}+/gu)].filter(({0: word, index}) => {
      const range = new Range();
      range.setStart(text, index);
      range.setEnd(text, index + word.length);
      return range.getClientRects().length > 1;
    });
  }).join();

  Object.assign(window, {lookFaults: () => faults().join('\n'), brandFaults, fallbackFaults, coveredInitials, brokenWords});
}
