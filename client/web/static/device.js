// What this browser can do for the account: notifications, passkeys and the Home Screen; see own_device.go. The root
// element's data attributes select the matching entries of the account dialog, and each is offered once above the input.
/** @import {DeviceState} from '../protocol.js' */
import {actions} from './buttons.js'
import {$, parse} from './dom.js'
import {openPanel} from './panels.js'
import {savePasskey, sendPasskey} from './passkeys.js'
import {pushState, turnOff, turnOn, updatePush} from './push.js'
import {restoreScroll} from './scroll.js'
import {state} from './state.js'
import {load, trySave} from './storage.js'

/** The text and the button of each offer, by the name of its action. */
const offers = {
	'save-passkey': ['Keep your account if you lose this device or clear this browser.', 'Save a passkey'],
	'push-on': ['Get mentions and direct messages while this page is closed.', 'Notify me on this device'],
	install: ['Add this page to your Home Screen to get notifications.', 'Show me how'],
}
/** @typedef {keyof typeof offers} Offer */

const isIOS = /iPhone|iPad/.test(navigator.userAgent) || /Mac/.test(navigator.userAgent) && navigator.maxTouchPoints > 1
const canInstall = isIOS && !matchMedia('(display-mode: standalone)').matches && !Reflect.get(navigator, 'standalone')
const banner = document.createElement('section')
banner.id = 'offer'
banner.ariaLabel = 'Suggestion'

/** @type {DeviceState} */
let device

const answeredOffers = () => load('offered.' + state.page.user).split(' ')

/** @param {DeviceState} newest */
export async function updateDevice(newest) {
	device = newest
	sendPasskey()
	await updatePush(device, render)
	render()
}

function render() {
	const canSavePasskey = device.canSavePasskey && 'PublicKeyCredential' in window
	const push = pushState() || (canInstall && device.pushKey ? 'install' : '')
	Object.assign(document.documentElement.dataset, {push, passkeys: canSavePasskey, install: canInstall})

	/** @type {[Offer, boolean][]} */
	const candidates = [['save-passkey', canSavePasskey && device.offerPasskey], ['push-on', push === 'off'], ['install', push === 'install']]
	const name = candidates.find(([offer, applies]) => applies && !answeredOffers().includes(offer))?.[0]
	if ((name ?? '') === (banner.dataset.name ?? '')) return
	banner.dataset.name = name ?? ''
	if (name) {
		const [text, button] = offers[name]
		banner.replaceChildren(parse(`<p>${text}</p><button class="link" data-do="${name}">${button}</button>
			<button class="link hint" data-do="not-now">Not now</button>`))
		$('composer').before(banner)
	} else {
		banner.remove()
	}
	restoreScroll()
}

/** @param {string} offer that is not made again */
function settle(offer) {
	if (!answeredOffers().includes(offer)) trySave('offered.' + state.page.user, [...answeredOffers(), offer].join(' '))
	render()
}

Object.assign(actions, {
	'not-now': () => settle(banner.dataset.name ?? ''),
	'push-on': () => turnOn().then(() => settle('push-on')),
	'push-off': () => turnOff().then(() => settle('push-on')),
	'save-passkey': () => savePasskey(device).then(isSent => isSent && settle('save-passkey')),
	install() {
		openPanel('install')
		settle('install')
	},
})
