// Binary values as text.

/** @param {ArrayBuffer} bytes */
const toBase64 = bytes => btoa(String.fromCharCode(...new Uint8Array(bytes)))

/** @param {ArrayBuffer} bytes */
export const toBase64URL = bytes => toBase64(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')

/** @param {string} text */
export const fromBase64URL = text => Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), c => c.charCodeAt(0))
