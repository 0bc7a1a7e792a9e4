// Saving a passkey, and signing in with one; see passkeys.go.
/** @import {DeviceState} from '../protocol.js' */
import {fromBase64URL, toBase64URL} from './base64.js'
import {close, send} from './connection.js'
import {showNotice, showOffline} from './notices.js'
import {closePanel} from './panels.js'
import {connectByCookie, post, refusalOf, setBusy, showForm} from './signin.js'
import {state} from './state.js'

/** ES256, Ed25519 and RS256. */
const algorithms = [-7, -8, -257]
const maxPasskeys = 5

/** @type {string} a passkey that was created while the connection was down, as it often is behind a phone's dialog */
let unsent = ''
/** The user for whom it was created. Another one may have signed in since. */
let owner = ''

/**
 * savePasskey reports whether the browser has created one.
 * @param {DeviceState} device
 */
export async function savePasskey({passkeys}) {
	closePanel()
	unsent = ''
	owner = state.page.user
	const ids = passkeys ? passkeys.split(' ') : []
	if (!state.online) showOffline()
	else if (ids.length >= maxPasskeys) showNotice(`An account can have at most ${maxPasskeys} passkeys. Revoke one first.`)
	else unsent = await create(owner, ids)
	const isCreated = !!unsent
	sendPasskey()
	return isCreated
}

/** sendPasskey sends the new passkey, if there is one and the page is connected. */
export function sendPasskey() {
	if (!unsent || !state.online) return
	if (owner === state.page.user) send({do: 'passkey', data: unsent})
	unsent = ''
}

/**
 * create returns the authenticator's response for a new passkey in JSON, or "" after showing why there is none.
 * @param {string} user
 * @param {string[]} ids of the account's passkeys, which a password manager must not overwrite
 */
async function create(user, ids) {
	try {
		const credential = await navigator.credentials.create({publicKey: {
			rp: {name: location.hostname},
			user: {id: new TextEncoder().encode(user), name: user, displayName: user},
			challenge: crypto.getRandomValues(new Uint8Array(32)), // Without attestation, nothing signs it.
			pubKeyCredParams: algorithms.map(alg => ({type: 'public-key', alg})),
			authenticatorSelection: {residentKey: 'required', requireResidentKey: true, userVerification: 'required'},
			excludeCredentials: ids.map(id => ({type: 'public-key', id: fromBase64URL(id)})),
		}})
		const {response} = /** @type {PublicKeyCredential} */ (credential)
		return JSON.stringify({ // Some password managers lack toJSON() and getPublicKey().
			clientDataJSON: toBase64URL(response.clientDataJSON),
			attestationObject: toBase64URL(/** @type {AuthenticatorAttestationResponse} */ (response).attestationObject),
		})
	} catch (error) {
		const exists = error instanceof DOMException && error.name === 'InvalidStateError'
		showNotice(exists ? 'This device already has a passkey for your account.' : 'No passkey was saved.')
	}
	return ''
}

/** signInWithPasskey adds this browser to the account of the passkey that the user chooses. */
export async function signInWithPasskey() {
	setBusy(true)
	close()
	const failure = await answerChallenge().catch(() => 'No passkey was used. Try again, or sign in with a code.')
	if (!failure) return connectByCookie()
	showForm(failure)
	setBusy(false)
}

/** answerChallenge returns why the server has refused, or "". It throws if the user cancels. */
async function answerChallenge() {
	const challenge = await post('passkey/challenge', '')
	if (!challenge?.ok) return refusalOf(challenge)
	const publicKey = {challenge: fromBase64URL(await challenge.text()), userVerification: /** @type {const} */ ('required')}
	const credential = /** @type {PublicKeyCredential} */ (await navigator.credentials.get({publicKey}))
	const answer = /** @type {AuthenticatorAssertionResponse} */ (credential.response)
	const result = await post('passkey', JSON.stringify({
		id: toBase64URL(credential.rawId),
		rawId: toBase64URL(credential.rawId),
		type: 'public-key',
		response: {
			userHandle: answer.userHandle && toBase64URL(answer.userHandle),
			clientDataJSON: toBase64URL(answer.clientDataJSON),
			authenticatorData: toBase64URL(answer.authenticatorData),
			signature: toBase64URL(answer.signature),
		},
	}))
	return result?.ok ? '' : refusalOf(result)
}
