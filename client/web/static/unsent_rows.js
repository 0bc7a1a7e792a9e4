// The rows of the outbox's entries.
/** @import {Entry} from '../protocol.js' */
import {$, find, findAll, instantiate} from './dom.js'
import {isPlaceholder, state} from './state.js'

/** @param {HTMLElement} element with an avatar and a name, which become the user's */
export function showUser(element) {
	const avatar = find(element, '.avatar', HTMLElement)
	const {user, name, picture} = state.page
	avatar.textContent = [...name || user][0]
	if (picture) avatar.append(Object.assign(new Image(), {src: picture, alt: ''}))
	avatar.className = 'avatar h' + state.page.hue
	find(element, 'b', HTMLElement).textContent = name || user
}

/**
 * showUnsent shows the room's unsent messages, and the failed ones of rooms that the user is not in.
 * @param {Entry[]} all oldest first
 * @param {(entry: Entry) => boolean} hasFailed
 */
export function showUnsent(all, hasFailed) {
	const listed = findAll($('rooms'), 'a').map(link => link.dataset.room)
	const shown = all.filter(entry => hasFailed(entry)
		? entry.room === state.room || !listed.includes(entry.room)
		: entry.room === state.room && hasRow(entry) && !isInClosedThread(entry))
	for (const row of [...$('outbox').children, ...$('thread-outbox').children]) {
		if (!shown.some(entry => entry.id === row.id && listOf(entry) === row.parentElement)) row.remove()
	}
	for (const entry of shown) showEntry(entry, shown, hasFailed(entry))
}

/** @param {Entry} entry is a message, an edit, or a typed command that has to wait */
const hasRow = entry => entry.command ? entry.shown || (entry.sight && entry.isNew && !entry.question && !entry.opens) : entry.text

/** @param {Entry} entry */
const isInClosedThread = entry => !!entry.thread && !entry.also && listOf(entry) === $('outbox')

/** @param {Entry} entry */
function listOf({thread, room, reply}) {
	return $(thread && room === state.room && reply?.seq === state.thread?.seq ? 'thread-outbox' : 'outbox')
}

/**
 * @param {Entry} entry
 * @param {Entry[]} shown all entries that have a row, oldest first
 * @param {boolean} isFailed
 */
function showEntry(entry, shown, isFailed) {
	let row = document.getElementById(entry.id)
	if (!row) {
		const next = [...listOf(entry).children].find(row => shown.some(other => other.id === row.id && other.at > entry.at))
		row = listOf(entry).insertBefore(instantiate('unsent'), next ?? null)
		row.id = entry.id
		row.dataset.user = entry.user
		if (!entry.command) row.tabIndex = -1
		find(row, '[data-do=recall]', HTMLElement).hidden = !!entry.file
		showUser(row)
	}
	const text = find(row, '.text span', HTMLElement)
	const wanted = entry.shown ?? entry.text
	if (text.textContent !== wanted) text.textContent = wanted
	const above = row.previousElementSibling ?? (entry.thread ? null : $('rows').lastElementChild?.querySelector('article'))
	row.classList.toggle('continued', entry.room === state.room && above?.getAttribute('data-user') === entry.user)
	row.classList.toggle('failed', isFailed)
	const elsewhere = entry.room === state.room ? '' : `For ${entry.label ?? entry.room}. `
	const files = entry.files ? `With ${entry.files}. ` : ''
	const failure = isFailed ? elsewhere + files + entry.failure : ''
	find(row, '[data-do=retry]', HTMLElement).hidden = isPlaceholder(entry.room)
	const error = find(row, '.error span', HTMLElement)
	if (error.textContent !== failure) error.textContent = failure
}
