/** Fetches the parts that load on demand. Only a gateway defines it, as it serves inbox.js (internal/server/scripts.go). */
declare const $$preload: ((words: object) => void) | undefined;
