// The line above the input, the tab's icon, the sound, and desktop notifications.
/** @import {Alert} from '../protocol.js' */
import {$, find, touch} from './dom.js'
import {load, trySave} from './storage.js'

let noticeTimer = 0
/** @type {Set<string>} the IDs of what the user has sent since the last notice. An earlier success must not hide it. */
const sentSinceNotice = new Set()

/** @param {string} text empty removes the notice */
export function showNotice(text, isError = true) {
	const places = [$('notice'), $('list-notice'), $('panel-notice')] // The room list or a dialog may cover the first.
	for (const place of places) {
		place.textContent = text
		place.classList.toggle('failure', isError)
	}
	$('notice').classList.toggle('verbatim', /^[/#@]/.test(text)) // A command or a name must not be capitalized.
	sentSinceNotice.clear()
	clearTimeout(noticeTimer)
	noticeTimer = setTimeout(() => places.forEach(place => place.replaceChildren()), 10_000)
}

/** @param {string} id of a message or command, whose success removes the error that is displayed now */
export function noteSent(id) {
	if ($('notice').matches('.failure:not(:empty)')) sentSinceNotice.add(id)
}

/** @param {string} id */
export function noteSuccess(id) {
	if (sentSinceNotice.has(id)) showNotice('')
}

/** @param {string} text */
export const showConfirmation = text => showNotice(text, false)

/** notLoaded reports a failed import(). Some browsers do not try again before a reload. */
export const notLoaded = 'A part of the page could not be loaded. Check your connection, and reload the page.'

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
 * notify plays the sound and shows a desktop notification, unless another tab shows the message to the user.
 * @param {Alert} alert
 * @param {(alert: Alert) => void} open is called for a click
 */
export async function notify(alert, open) {
	const locks = await navigator.locks?.query()
	if (locks?.held?.some(lock => lock.name === 'px.reading.' + alert.room)) return
	if (alert.sound) playSound()
	if (!canNotify('granted')) return
	if (notifier) return notifier(alert)
	// The notifications of several tabs have the same tag, so the browser shows only one. A reminder needs its own tag,
	// because replacing a notification is silent.
	const tag = `${alert.room} ${alert.seq} ${alert.due}`
	const notification = new Notification(alert.title, {body: alert.text, tag})
	notification.onclick = () => {
		notification.close()
		focus()
		open(alert)
	}
}

/** @param {boolean} marked whether there are unread mentions or direct messages */
export function showIcon(marked) {
	const link = find(document, '[rel=icon]', HTMLLinkElement)
	const file = marked ? 'icon-mention.svg' : 'icon.svg'
	if (link.getAttribute('href') !== file) link.setAttribute('href', file)
}

/** playSound plays two notes, at most once in two seconds for all tabs. Browsers allow that only after a click or key. */
function playSound() {
	if (navigator.userActivation?.hasBeenActive === false || Math.abs(Date.now() - Number(load('sounded'))) < 2000) return
	trySave('sounded', String(Date.now()))
	const audio = new AudioContext()
	const tone = new OscillatorNode(audio, {frequency: 660})
	const volume = new GainNode(audio, {gain: 0.15})
	tone.frequency.setValueAtTime(880, 0.1)
	volume.gain.setTargetAtTime(0, 0.12, 0.08)
	tone.connect(volume).connect(audio.destination)
	tone.start()
	setTimeout(() => audio.close(), 1000)
}
