// The rows of the conversation.
/** @import {Frame} from '../protocol.js' */
/** @import {Place} from './scroll.js' */
import {$, closest, find, findAll, instantiate, parse, update} from './dom.js'
import {settle} from './outbox.js'
import {currentPlace, isAtEnd, setRowsAreCurrent} from './scroll.js'
import {state} from './state.js'

const rows = $('rows')
const toolbar = instantiate('toolbar')
/** The newest message that screen readers need not be told about. */
let announced = 0

/** @param {number} seq */
export const messageOf = seq => closest($('chat').querySelector(`div[data-seq="${seq}"] > article`), 'article')

/**
 * threadOf returns the root of the thread that opens for a message.
 * @param {number} seq
 */
export function threadOf(seq) {
	const {user = '', root, rootUser = ''} = messageOf(seq)?.dataset ?? {}
	return root ? {user: rootUser, seq: Number(root)} : {user, seq}
}

/** @param {Element} message */
export const textOf = message => message.querySelector('.text')?.textContent ?? ''

/** @type {WeakMap<Element, string>} the checksum of each row, with which a new connection need not send it again */
const sums = new WeakMap()

export const rowSums = () => Object.fromEntries([...rows.children].map(row => [row.id, sums.get(row)]))

export const hideToolbar = () => toolbar.remove()

/** @typedef {{rows: Element[], place?: Place, removed?: string, connection: number}} LeftRoom */
/** @type {Map<string, LeftRoom>} the rooms left most recently, oldest first */
const recent = new Map()
const maxRecent = 8
/** @type {string | undefined} removedIn, as of the displayed rows */
let removed
/** The value of state.connections when the server last sent all of the displayed rows. */
let connection = 0

/** @param {string} room is listed with a value that changes when its messages are deleted or expire */
const removedIn = room => findAll($('rooms'), 'a').find(link => link.dataset.room === room)?.dataset.removed

/**
 * switchRows shows what the page remembers of a room, until the server sends its rows. They do not count as read. It
 * returns where the user was in them.
 * @param {string} from
 * @param {string} to
 */
export function switchRows(from, to) {
	recent.delete(from)
	recent.set(from, {rows: [...rows.children], place: currentPlace(), removed, connection})
	for (const [room, left] of recent) {
		if (recent.size > maxRecent || !left.removed || left.removed !== removedIn(room)) recent.delete(room)
	}
	const known = recent.get(to)
	rows.replaceChildren(...known?.rows ?? [])
	removed = known?.removed
	connection = known?.connection ?? state.connections
	if (connection !== state.connections) blankRows()
	announced = 0
	return known?.place
}

/** blankRows removes messages that may have been deleted between two connections, and keeps the user's position in them. */
function blankRows() {
	const heights = [...rows.children].map(row => row.getBoundingClientRect().height)
	for (const [i, row] of [...rows.children].entries()) {
		const spacer = document.createElement('hr') // No row has one, so an update removes it.
		spacer.style.cssText = `height: ${heights[i]}px; margin: 0; visibility: hidden; border: 0`
		row.replaceChildren(spacer)
		sums.delete(row)
	}
}

export const forgetRows = () => recent.clear()

/** @param {Frame} frame */
export function applyRows(frame) {
	const changed = frame.rows ?? []
	removed = removedIn(state.room)
	if (frame.reset) {
		const kept = new Set(changed.map(([id]) => id))
		for (const row of [...rows.children]) {
			if (!kept.has(row.id)) row.remove()
		}
		setRowsAreCurrent(true)
		connection = state.connections
	}
	for (const id of frame.gone ?? []) removeRow(id)
	for (const [id, aboveID, html, sum] of changed) {
		const row = placeRow(id, aboveID, html)
		sums.set(row, sum)
		const seq = Number(row.dataset.seq ?? 0)
		const message = row.querySelector('article')
		if (row.dataset.sent) settle(row.dataset.sent, '')
		else if (message && !frame.reset && isAtEnd() && seq > announced) announce(message)
		announced = Math.max(announced, seq)
	}
}

/** @param {HTMLElement} message for screen readers. The copy is removed again, because the message may be deleted. */
function announce(message) {
	const copy = new Text(`${message.dataset.user}: ${textOf(message)}`)
	$('announcer').replaceChildren(copy)
	setTimeout(() => copy.remove(), 3000)
}

/**
 * @param {string} id
 * @param {string} aboveID is empty for the first row
 * @param {string} html is empty if the page has the row
 */
function placeRow(id, aboveID, html) {
	const wanted = html ? find(parse(html), 'div', HTMLElement) : $(id)
	const old = document.getElementById(id)
	const hadFocus = old?.contains(document.activeElement)
	if (old) update(old, wanted)
	const row = old ?? wanted
	const next = aboveID ? $(aboveID).nextElementSibling : rows.firstElementChild
	if (next !== row) rows.insertBefore(row, next)
	if (hadFocus && !row.contains(document.activeElement)) (row.querySelector('article') ?? $('input')).focus({preventScroll: true})
	return row
}

/**
 * removeRow passes the focus to the conversation if the row has it, so that the keyboard can still scroll.
 * @param {string} id
 */
function removeRow(id) {
	const row = document.getElementById(id)
	if (row?.contains(document.activeElement)) $('conversation').focus({preventScroll: true})
	row?.remove()
}

/** @param {Event} e */
function offerToolbar(e) {
	const message = closest(e.target, 'article')
	const isTouch = e instanceof PointerEvent && e.type === 'pointerover' && e.pointerType === 'touch' // It may scroll.
	if (message && !isTouch && !message.contains(toolbar)) message.append(toolbar)
}

/** @param {Event} e */
function handlePlayer({type, target}) {
	if (target instanceof HTMLMediaElement) import('./player.js').then(module => module.handle(type, target), () => {})
}

for (const list of [rows, $('thread-rows')]) {
	list.addEventListener('pointerover', offerToolbar)
	list.addEventListener('focusin', offerToolbar)
	list.addEventListener('click', offerToolbar) // The message may have kept the focus while a mouse took the toolbar.
	list.addEventListener('load', e => closest(e.target, 'img')?.style.setProperty('height', 'auto'), true)
	// A file with the name of a picture may be something else. Its link remains.
	list.addEventListener('error', e => closest(e.target, '.picture')?.remove(), true)
	for (const type of ['play', 'error']) list.addEventListener(type, handlePlayer, true)
}
