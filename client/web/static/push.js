// This browser's Web Push subscription, its notifications, and the badge on the app's icon; see worker.js.
/** @import {Alert, DeviceState} from '../protocol.js' */
import {fromBase64URL} from './base64.js'
import {send} from './connection.js'
import {$, findAll} from './dom.js'
import {setNotifier, showNotice, showOffline} from './notices.js'
import {closePanel} from './panels.js'
import {state} from './state.js'
import {load, trySave} from './storage.js'

/** @type {DeviceState} */
let device
/** @type {ServiceWorkerRegistration | undefined} set if the server and the browser support Web Push */
let registration
/** @type {PushSubscription | null} */
let subscription = null
/** The server key for which this page has already tried to subscribe without a click. */
let renewedFor = ''
/** A subscription is being made or stored, so offering one would be wrong. */
let isChanging = false

const wantedKey = () => 'push.' + state.page.user
const isStored = () => !!subscription && subscription.endpoint === device.endpoint

/** pushState is empty if notifications are not available. */
export function pushState() {
	if (!registration || !device.pushKey) return ''
	if (Notification.permission === 'denied') return 'blocked'
	return isStored() || isChanging ? 'on' : 'off'
}

/**
 * updatePush compares the browser's subscription with the stored one, and renews it if they differ, as after it has
 * expired or the server's key was replaced. Otherwise it sends nothing.
 * @param {DeviceState} newest
 * @param {() => void} changed is called if pushState changes later
 */
export async function updatePush(newest, changed) {
	device = newest
	if (!device.pushKey || !('PushManager' in window) || !navigator.serviceWorker) return
	try {
		await navigator.serviceWorker.register('worker.js')
		registration = await navigator.serviceWorker.ready
		subscription = await registration.pushManager.getSubscription()
	} catch {
		return // Private windows allow no worker.
	}
	setNotifier(showAlert)
	followPage()
	if (isStored()) trySave(wantedKey(), 'on')
	const isWanted = load(wantedKey()) === 'on' || !!device.endpoint && load(wantedKey()) !== 'off'
	// Another account has left the subscription behind when its cookie was lost. Its messages must not appear here.
	if (!isStored() && !isWanted) await unsubscribe()
	if (isStored() || !isWanted || isChanging || renewedFor === device.pushKey || Notification.permission !== 'granted') return
	renewedFor = device.pushKey
	subscribe(false).catch(() => {}).then(changed) // Safari may require a click, which the account dialog then offers.
}

/** @param {boolean} isNew whether the user has asked for it */
async function subscribe(isNew) {
	if (!registration) return
	const {pushKey} = device
	isChanging = true
	try {
		if (subscription) await subscription.unsubscribe()
		subscription = null
		subscription = await registration.pushManager.subscribe({userVisibleOnly: true, applicationServerKey: fromBase64URL(pushKey)})
		const {endpoint, keys} = subscription.toJSON()
		const unpadded = [keys?.p256dh, keys?.auth].map(key => key?.replaceAll('=', ''))
		send({do: 'subscribe', data: [endpoint, ...unpadded, pushKey].join(' '), isNew})
	} finally {
		isChanging = false
	}
}

/** turnOn must be called in the handler of a click, as iOS requires. */
export async function turnOn() {
	closePanel()
	if (!state.online) return showOffline()
	renewedFor = device.pushKey
	trySave(wantedKey(), 'on')
	try {
		await subscribe(true)
	} catch {
		showNotice(Notification.permission === 'granted'
			? 'This browser cannot reach its notification service. Try again later under “Account and devices”.'
			: 'Notifications are not allowed. Allow them for this site in the settings of your browser or device.')
	}
}

export async function turnOff() {
	closePanel()
	if (!state.online) return showOffline()
	renewedFor = device.pushKey
	trySave(wantedKey(), 'off')
	send({do: 'subscribe', data: ''})
	await unsubscribe()
}

async function unsubscribe() {
	const ended = subscription
	subscription = null
	await ended?.unsubscribe().catch(() => {}) // The next load tries again.
}

/**
 * showAlert shows the page's own notification through the worker, so that a push about it replaces it.
 * @param {Alert} alert
 */
function showAlert({room, seq, title, text}) {
	const navigate = `${location.origin}/#${room}${seq ? '/' + seq : ''}`
	registration?.active?.postMessage({title, body: text, tag: room, navigate})
}

let shownRoom = ''
let badge = -1

/** followPage closes the notifications of the room on the screen, and counts the unread messages for the user. */
async function followPage() {
	if (!registration) return
	const count = findAll($('rooms'), '.badge.for-user').reduce((sum, e) => sum + Number(e.textContent?.match(/\d+/)?.[0] ?? 1), 0)
	if (count !== badge) navigator.setAppBadge?.(count).catch(() => {}) // Only an installed app has a badge.
	badge = count
	const room = document.hidden ? '' : state.room
	if (room === shownRoom) return
	shownRoom = room
	if (!room) return
	for (const notification of await registration.getNotifications({tag: room}).catch(() => [])) notification.close()
}

/** refresh runs when the user returns. A push may have shown a notification and changed the badge meanwhile. */
function refresh() {
	shownRoom = ''
	badge = -1
	followPage()
}

const observer = new MutationObserver(followPage)
for (const id of ['rooms', 'header']) observer.observe($(id), {childList: true, characterData: true, subtree: true})
addEventListener('focus', refresh)
document.addEventListener('visibilitychange', refresh)
navigator.serviceWorker?.addEventListener('message', ({data: hash}) => {
	if (hash !== null) return // See navigation.js.
	renewedFor = '' // The push service has replaced or ended the subscription.
	if (device) updatePush(device, () => {})
})
