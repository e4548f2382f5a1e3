export const utf8 = (text: string) => new TextEncoder().encode(text);

export const base64 = (bytes: Uint8Array) => btoa(Array.from(bytes, (b) => String.fromCharCode(b)).join(''));

/** Returns no bytes if the text is not base64. */
export function fromBase64(text: string) {
  try {
    return Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
  } catch {
    return new Uint8Array();
  }
}

export const hmacKey = (secret: BufferSource, bits: string) =>
  crypto.subtle.importKey('raw', secret, {name: 'HMAC', hash: `SHA-${bits}`}, false, ['sign']);
