// Reads a new passkey's public key from its attestation object, for password managers that lack getPublicKey().
import {toBase64URL} from './base64.js'

/**
 * readCOSEKey parses the CBOR map of a key (RFC 9052), whose labels are integers and whose values are integers or bytes.
 * @param {Uint8Array} bytes
 */
function readCOSEKey(bytes) {
	let at = 0
	const readHead = () => {
		const head = bytes[at++]
		const size = head & 31
		if (size < 24) return {type: head >> 5, size}
		const from = at
		at += 1 << (size - 24)
		return {type: head >> 5, size: bytes.subarray(from, at).reduce((sum, byte) => sum * 256 + byte, 0)}
	}
	const readValue = () => {
		const {type, size} = readHead()
		if (type === 0) return size
		if (type === 1) return -1 - size
		at += size
		return toBase64URL(bytes.slice(at - size, at).buffer)
	}
	const key = new Map()
	for (let left = readHead().size; left > 0 && at < bytes.length; left--) key.set(readValue(), readValue())
	return key
}

/**
 * attestedKey returns the key in the format of getPublicKey(), or null if its algorithm is unknown.
 * @param {ArrayBuffer} attestation
 * @param {ArrayBuffer} credentialID directly precedes the key in the authenticator data
 */
export async function attestedKey(attestation, credentialID) {
	const bytes = new Uint8Array(attestation)
	const id = new Uint8Array(credentialID)
	const idAt = bytes.findIndex((_, at) => id.every((byte, i) => bytes[at + i] === byte))
	if (idAt < 0) return null
	const key = readCOSEKey(bytes.subarray(idAt + id.length))
	/** @type {Record<number, [JsonWebKey, EcKeyImportParams | RsaHashedImportParams | string]>} by COSE algorithm */
	const formats = {
		[-7]: [{kty: 'EC', crv: 'P-256', x: key.get(-2), y: key.get(-3)}, {name: 'ECDSA', namedCurve: 'P-256'}],
		[-8]: [{kty: 'OKP', crv: 'Ed25519', x: key.get(-2)}, 'Ed25519'],
		[-257]: [{kty: 'RSA', n: key.get(-1), e: key.get(-2)}, {name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256'}],
	}
	const format = formats[key.get(3)]
	if (!format) return null
	return crypto.subtle.exportKey('spki', await crypto.subtle.importKey('jwk', format[0], format[1], true, ['verify']))
}
