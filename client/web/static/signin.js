// The sign-in form, and signing out; see signin.go.
/** @import {PageState} from '../protocol.js' */
import {close, connect} from './connection.js'
import {$, closest, find} from './dom.js'
import {load, removeUsers, trySave} from './storage.js'

const name = find(document, '#name', HTMLInputElement)
const displayName = find(document, '#display-name', HTMLInputElement)
const code = find(document, '#code', HTMLInputElement)
const button = find(document, '#login-button', HTMLButtonElement)
const isPrivate = $('login').dataset.private === 'true'
const requiresSSO = $('login').dataset.ssoRequired === 'true'
const usualIntro = $('login').dataset.sso
	? `Sign in with your organization's account${requiresSSO ? '' : isPrivate ? ', or enter a name and a code' : ', or choose a name'}.`
	: isPrivate
	? 'This team is private. To join, open your invitation link, or enter a name and a code.'
	: $('login-intro').textContent
const needsCookies = 'px requires cookies. Allow them for this site, and reload the page.'

// A link only fills in the form, so following one cannot sign a user in to someone else's account. It stays in the
// address until it was used, and so survives a reload. Punctuation may follow a link that was copied from a sentence.
const linkPattern = /^#(?:link=([\w-]+)\.|invite=|setup=)([\w-]+)/
const [, linkedName = '', linkedCode = ''] = location.hash.match(linkPattern) ?? []
/** The code of the invitation that the user has opened, until the server has received it. */
let invitation = location.hash.startsWith('#invite=') ? linkedCode : ''
/** The provider has sent the browser back; see sso.js. */
export const returnsFromSSO = location.hash.startsWith('#sso=')
export const hasOldURLs = $('login').dataset.urls?.includes(' ')
let followsLink = !!linkedCode
/** A member who opens an invitation again gets the chat, so the form waits until the cookie has been looked up. */
let triesCookie = followsLink && !linkedName
/** What the user has entered, until the server has accepted or rejected it. */
let entered = ''
/** The username that was last filled in for the display name. */
let suggested = ''
let suggesting = Promise.resolve()

/** @param {string} hash */
export function deviceLinkIn(hash) {
	const [, name, code = ''] = hash.match(linkPattern) ?? []
	return name ? {name, code} : null
}

/** loginText returns the name to log in with, and perhaps a code. If it is empty, the cookie decides. */
export const loginText = () => entered || (followsLink ? '' : load('name'))

export const pendingInvitation = () => invitation

export function forgetInvitation() {
	if (invitation) trySave('invitation', '')
	invitation = ''
}

export const isEntered = () => !!entered

/** mayConnect is false while the page waits for the user to confirm a link, to finish a sign-on or to sign out. */
export const mayConnect = () => !!entered || triesCookie || !followsLink && !returnsFromSSO && $('login-signout').hidden

/** @param {boolean} busy */
export function setBusy(busy) {
	button.disabled = busy
}

/** @param {string} error */
export function showForm(error) {
	const wasHidden = $('login').hidden
	$('login').hidden = false
	$('chat').hidden = $('setup').hidden = true
	$('login-error').textContent = error
	if (wasHidden && $('login').classList.contains('only-sso')) $('use-sso').focus()
	else if (wasHidden) (followsLink && !$('display-name-field').hidden ? displayName : name).focus()
}

export function showNeedsCookies() {
	showForm(needsCookies)
	setBusy(true)
}

function showCodeField() {
	$('login').classList.remove('only-sso')
	$('code-field').hidden = false
	$('has-code').hidden = true
}

/** resetForm gives the form the text and the fields that it has without a link. */
function resetForm() {
	$('login-intro').textContent = usualIntro
	$('login-intro').className = ''
	$('login-command').hidden = true
	$('login').classList.toggle('only-sso', requiresSSO)
	if (requiresSSO) $('has-code').hidden = false
	else if (isPrivate) showCodeField()
}

/** startForm fills in the form from the storage and the link. */
export function startForm() {
	name.value = linkedName || load('name')
	$('display-name-field').hidden = !!name.value || requiresSSO
	code.value = linkedCode
	// Single sign-on may continue in another tab. Without the invitation, an external user could become a full member.
	if (invitation) {
		trySave('invitation', invitation)
		$('use-sso').setAttribute('href', location.href) // A copy of the button's address must not omit it either.
	}
	if (linkedName && requiresSSO) { // sso.js uses the code if the account is not linked yet.
		resetForm()
		return showForm('')
	}
	if (invitation && requiresSSO) checkInvitation()
	if (!followsLink || requiresSSO) return resetForm()
	if (location.hash.startsWith('#setup=')) $('login').dataset.sso = '' // The provider would create no operator.
	$('login-intro').textContent = linkedName ? `Continue to sign in as ${linkedName} on this device.` : 'Checking your link…'
	if (!linkedName) checkInvitation()
	$('login-command').hidden = false
	$('login-command').lastElementChild?.replaceChildren(`px client '${location.origin}/${location.hash}'`)
	if (isPrivate) $('has-code').hidden = true
	else showCodeField()
	if (!triesCookie) showForm('')
}

/** checkInvitation tells the user whether the invitation or setup link still works. */
async function checkInvitation() {
	const response = await post('invitation', linkedCode)
	const problem = response?.ok ? await response.text().catch(() => '') : ''
	if (!followsLink || entered) return
	if (!problem) {
		const inviter = response?.headers.get('Px-Inviter')
		const kind = response?.headers.has('Px-External') ? ' to a private room, as an external user' : ''
		$('login-intro').textContent = location.hash.startsWith('#setup=')
			? 'Welcome to your new server. First choose a name for yourself, its operator.'
			: `You are invited${inviter ? ' by ' + inviter : ''}${kind}. ${requiresSSO ? 'Sign in' : 'Choose a name'} to start chatting.`
		return
	}
	resetForm()
	if (code.value === linkedCode) code.value = ''
	$('login-intro').textContent = problem + '.'
	$('login-intro').className = 'warning'
	$('login-help').hidden = false
}

/** handleNoCookie shows the form to a browser without a cookie. Only submitting it creates one. */
export function handleNoCookie() {
	triesCookie = false
	close()
	showForm(entered ? needsCookies : '')
	setBusy(false)
	entered = ''
}

/** @param {string} user */
export function handleSignedIn(user) {
	if (entered.includes(invitation)) forgetInvitation()
	entered = code.value = ''
	followsLink = triesCookie = false
	resetForm()
	name.value = user
	trySave('name', user)
	removeUsers(other => other !== user)
	$('login-signout').hidden = true
	$('login').hidden = true
	$('chat').hidden = false
}

/**
 * handleNotSignedIn shows the form after a rejection, or if the cookie belongs to no account.
 * @param {PageState} page
 * @param {boolean} wasSignedIn
 */
export function handleNotSignedIn(page, wasSignedIn) {
	triesCookie = false
	// Logging in again automatically would register a name that the user has just given up.
	const previous = load('name')
	const isRevoked = page.taken && !entered
	if (wasSignedIn || page.error && !entered) trySave('name', '')
	if (isRevoked) removeUsers(() => true) // The device may be in someone else's hands.
	if (page.error) entered = ''
	if (!mayConnect()) close()
	const isInvited = followsLink && !linkedName
	const needsCode = page.taken && !isInvited && !requiresSSO
	if (isInvited && page.error) checkInvitation() // Someone else may have used it since the page was loaded.
	$('login-help').hidden = !needsCode && !$('login-intro').className
	if (needsCode) showCodeField()
	if (requiresSSO && page.error && !page.taken) $('use-passkey').hidden = true // It cannot renew a sign-in.
	// A private server does not reveal whether the account still exists.
	const cause = isPrivate ? ' The device was revoked, or the account was recovered or deleted.' : ''
	showForm(isRevoked ? `This browser is not a device of the account ${previous || name.value}.${cause}` : page.error)
	if (page.error) (needsCode ? code : name).focus()
}

/**
 * post returns the response, or null if there is none.
 * @param {string} path
 * @param {string | URLSearchParams} body
 */
export const post = (path, body) => fetch(path, {method: 'POST', body, signal: AbortSignal.timeout(20_000)}).catch(() => null)

/** @param {Response | null} response that is not a success */
export async function refusalOf(response) {
	const isFromPx = response?.headers.get('Content-Type')?.startsWith('text/plain')
	return response && isFromPx ? response.text() : 'Cannot reach the server. Try again in a moment.'
}

/** connectByCookie signs in to the account that the cookie has just been added to. */
export function connectByCookie() {
	entered = ''
	followsLink = false
	trySave('name', '')
	connect()
}

async function submit() {
	setBusy(true)
	close()
	await suggesting // Otherwise a fast typist would register the beginning of the name.
	const text = `${name.value} ${code.value}`.trim()
	const response = await post('signin', `${name.value}\n${code.value}`)
	if (response?.ok) {
		entered = text
		return connect()
	}
	showForm(await refusalOf(response))
	setBusy(false)
	name.focus()
	$('login-signout').hidden = response?.status !== 409 // The cookie belongs to another account.
}

/** suggestUsername fills in a username for the display name, unless the user has typed one. */
async function suggestUsername() {
	const typed = displayName.value
	const response = await post('username', typed)
	const username = response?.ok ? await response.text() : ''
	if (typed === displayName.value && name.value === suggested) name.value = suggested = username
}

/** takeDisplayName returns the name that the user has entered in the form, once. */
export function takeDisplayName() {
	const typed = displayName.value.trim()
	displayName.value = ''
	return typed
}

/** signOut revokes the cookie, and discards everything that the browser has stored. */
export async function signOut() {
	close()
	const response = await post('signout', '')
	if (!response?.ok) {
		alert('You are still signed in, because the server is not available. Try again in a moment.')
		return mayConnect() ? connect() : undefined
	}
	await navigator.serviceWorker?.getRegistration().then(worker => worker?.unregister()).catch(() => {})
	localStorage.clear() // Other tabs notice this, and reload.
	if (hasOldURLs) trySave('moved', 'yes') // A cookie that remains there must not undo the sign-out.
	if (!followsLink) history.replaceState(null, '', location.pathname)
	location.reload()
}

$('login-form').addEventListener('submit', e => {
	e.preventDefault()
	submit()
})
addEventListener('click', e => {
	if (!closest(e.target, 'a.sso')) return
	sessionStorage.setItem('px.sso', location.hash)
	trySave('invitation', invitation) // The browser's next user may have come without one.
	if (!closest(e.target, '#use-sso[href*="#"]')) return
	e.preventDefault()
	location.assign($('login').dataset.sso ?? '')
}, true)
addEventListener('popstate', () => {
	if (followsLink) location.reload() // The user has left the link.
})
displayName.addEventListener('input', () => {
	suggesting = suggestUsername()
})
$('has-code').addEventListener('click', () => {
	showCodeField()
	code.focus()
})
$('use-passkey').hidden = !window.PublicKeyCredential || /^[\d.]+$|:/.test(location.hostname)
