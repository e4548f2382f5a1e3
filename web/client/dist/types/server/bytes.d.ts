export declare const utf8: (text: string) => Uint8Array<ArrayBuffer>;
export declare const base64: (bytes: Uint8Array) => string;
/** Returns no bytes if the text is not base64. */
export declare function fromBase64(text: string): Uint8Array<ArrayBuffer>;
export declare const hmacKey: (secret: BufferSource, bits: string) => Promise<CryptoKey>;
