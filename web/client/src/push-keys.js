// The keys in localStorage that concern this browser's push subscription.

/** Its value is the ID of the subscribed user. */
export const USER = 'herald push';

/** It marks an unfinished logout. Its value is the user's ID, or '' for any user. */
export const ENDING = 'herald push ending';
