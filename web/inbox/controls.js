// The code that on-demand.js and preferences.js share, so that a page downloads it once. The build redirects their imports
// of these files to this bundle, so it must export every name that they import. The short names are private.
export {closest as $a} from './closest.js';
export {CROSS as $b, h as $c, icon as $d, refill as $e, say as $f} from './dom.js';
export {guardDoubleClicks as $g} from './double-click.js';
export {languageOf as $h, watchLanguage as $i} from './language.js';
export {Overlay as $j} from './overlay.js';
export {default as $k} from './pause-notice.css';
export {isPausedDay as $l, PauseNotice as $m} from './pause-notice.js';
export {labelOf as $n, labelsOf as $o, spellDuration as $p, withName as $q} from './preferences/label.js';
export {PushSwitch as $r, pushSwitch as $s, works as $t} from './push-switch.js';
