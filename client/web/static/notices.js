// The line above the input, and desktop notifications.
/** @import {Alert} from '../protocol.js' */
import {$, touch} from './dom.js'

let noticeTimer = 0

/** @param {string} text an error or a confirmation; empty removes it */
export function showNotice(text) {
	$('notice').textContent = text
	$('notice').classList.toggle('verbatim', text.startsWith('/')) // A command must not be capitalized.
	clearTimeout(noticeTimer)
	noticeTimer = setTimeout(() => $('notice').replaceChildren(), 10_000)
}

export const showOffline = () => showNotice('You are offline. Try again after px reconnects.')

/** @param {NotificationPermission} permission */
export const canNotify = permission => isSecureContext && !touch.matches && window.Notification?.permission === permission

// A tab holds a lock for the room that its user is reading, which tells the other tabs. Unlike an entry in the
// storage, a lock ends with its tab.
let reading = {room: '', stop: new AbortController()}

/** @param {string} room whose newest messages the user sees; empty if there is none */
export function setReading(room) {
	if (room === reading.room) return
	reading.stop.abort()
	reading = {room, stop: new AbortController()}
	const stopped = new Promise(resolve => reading.stop.signal.addEventListener('abort', resolve))
	if (room) navigator.locks?.request('px.reading.' + room, {mode: 'shared'}, () => stopped)
}

/** @type {((alert: Alert) => void) | undefined} */
let notifier

/** @param {typeof notifier} show displays notifications in place of the page */
export function setNotifier(show) {
	notifier = show
}

/**
 * notify shows a desktop notification, unless another tab shows the message to the user.
 * @param {Alert} alert
 * @param {(alert: Alert) => void} open is called for a click
 */
export async function notify(alert, open) {
	if (!canNotify('granted')) return
	const locks = await navigator.locks?.query()
	if (locks?.held?.some(lock => lock.name === 'px.reading.' + alert.room)) return
	if (notifier) return notifier(alert)
	// The notifications of several tabs have the same tag, so the browser shows only one.
	const notification = new Notification(alert.title, {body: alert.text, tag: `${alert.room} ${alert.seq}`})
	notification.onclick = () => {
		notification.close()
		focus()
		open(alert)
	}
}
