// The parts of <herald-inbox> that it loads on demand: toasts, sound, rows for things, undo, keys, mute buttons,
// search, settings and the switch for push messages. A page view that does not open the inbox needs none of them.
import css from './on-demand.css';
import noticeCSS from './pause-notice.css';

export {pushSwitch} from './push-switch.js';
export {Search} from './search.js';
export {followLink} from './settings-link.js';
export {play} from './sound.js';
export {Toasts} from './toasts.js';
export {Triage} from './triage.js';
export {triageWords} from './triage-words.js';

/**
 * Returns `<herald-preferences>` with the client and settings of an inbox.
 *
 * @param {HTMLElement & {herald: unknown}} inbox
 */
export async function preferences(inbox) {
  const {HeraldPreferences} = await import('herald-client/preferences');
  // The name may have been defined by another copy of the package.
  const panel = Object.assign(new (customElements.get('herald-preferences') ?? HeraldPreferences)(), {herald: inbox.herald ?? null});
  for (const {name, value} of inbox.attributes) if (/^(channels$|push$|words$|text-push|workspace(-name)?$)/.test(name)) panel.setAttribute(name, value);

  // The page may switch workspaces while the panel is open.
  const attributeFilter = ['workspace', 'workspace-name'];
  const observer = new MutationObserver(() => {
    if (!panel.isConnected) return observer.disconnect();
    for (const name of attributeFilter) panel.setAttribute(name, inbox.getAttribute(name) ?? '');
  });
  observer.observe(inbox, {attributeFilter});

  return panel;
}

export const style = new CSSStyleSheet();
style.replaceSync(css + noticeCSS);
