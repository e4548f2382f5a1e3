// An e-mail's link to the settings is the app's URL with this fragment (internal/channel/email/settingslink.go).
const MARKER = '#herald-settings';

/**
 * Opens an inbox on its settings if the page's URL asks for them. The first inbox that can show them removes the
 * marker, so that neither another one nor a reload opens them again.
 *
 * @param {HTMLElement & {show: () => void}} inbox
 * @param {{show: () => unknown}} settings
 */
export function followLink(inbox, settings) {
  if (location.hash !== MARKER || inbox.getAttribute('settings') === 'off' || !inbox.checkVisibility()) return;

  history.replaceState(history.state, '', location.href.replace(MARKER, ''));
  inbox.show();
  settings.show();
}
