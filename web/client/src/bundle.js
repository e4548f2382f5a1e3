// What dist/herald.js is built from. Besides its API, it exports what the other files in dist/ share with it, so that
// an app has that code once. Those names are short and private, and bundlers drop the parts that an app does not use.
export * from './herald.js';
export {Herald as $} from './core.js';
export {endPush as $a, settlePush as $c, withPushLock as $h} from './push-logout.js';
export {withLock as $i} from './lock.js';
export {subscribed as $d, subscriber as $e, workers as $f} from './subscriber.js';
export {retryLater as $j} from '../../inbox/retry.js';
export {clientOptions as $g} from '../../inbox/token.js';
