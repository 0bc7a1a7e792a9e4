// The rows of the outbox's entries.
/** @import {Entry} from '../protocol.js' */
import {isSchedule, postsMessage} from './commands.js'
import {$, find, findAll, instantiate} from './dom.js'
import {changeOf} from './entries.js'
import {isPlaceholder, state} from './state.js'

/** Most entries are gone within so many milliseconds, and need no buttons or explanation. */
export const noticeableWait = 1000

/** @type {HTMLElement[]} the texts that have the note of a change */
let changed = []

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
	showChanges(all.filter(entry => entry.room === state.room && !hasFailed(entry) && !entry.question))
}

/** @param {Entry} entry is a message, or a command that has to wait and cannot be shown on its message */
function hasRow(entry) {
	if (!entry.command) return !!entry.text
	if (entry.question || entry.opens || entry.target || textsChangedBy(entry).length) return false
	return !!entry.shown || postsMessage(entry.text) || isSchedule(entry.text) || (!!entry.sight && !!entry.isNew)
}

/** @param {Entry} entry may be an edit or a deletion, whose message may be displayed in the room and in its thread */
function textsChangedBy(entry) {
	const change = changeOf(entry)
	if (!change) return []
	const seq = change.seq || entry.lastOwn?.seq
	const id = entry.target ?? entry.lastOwn?.id
	return findAll($('chat'), seq ? `div[data-seq="${seq}"] > article > .text` : `:is([id="${id}"], [data-sent="${id}"] > article) > .text`)
}

/** @param {Entry[]} waiting are the room's entries, whose edits and deletions become notes on their messages */
function showChanges(waiting) {
	const notes = new Map(waiting.flatMap(entry => {
		const text = changeOf(entry)?.text
		const warning = entry.target ? '; others may see the original briefly' : ''
		return textsChangedBy(entry).map(element => [element, `(${text ? 'changing to: ' + text : 'deleting…'}${warning})`])
	}))
	for (const element of changed.filter(element => !notes.has(element))) delete element.dataset.change
	for (const [element, note] of notes) element.dataset.change = note
	changed = [...notes.keys()]
}

/**
 * @param {HTMLElement} row gets the buttons of a waiting entry
 * @param {Entry} entry
 */
function showButtons(row, entry) {
	const isMessage = !entry.command || postsMessage(entry.text)
	const isOffered = {
		edit: !entry.command && !entry.file,
		delete: isMessage,
		discard: !isMessage && entry.isNew,
		'run-now': state.online && ['/archive', '/leave'].includes(entry.text),
	}
	for (const [name, is] of Object.entries(isOffered)) find(row, `.waiting [data-do=${name}]`, HTMLElement).hidden = !is
}

/** @param {string} command may be that of a button, which the user has never seen */
function inWords(command) {
	return command.replace(/^\/poll /, 'Poll: ')
		.replace(/^\/react #\d+ /, 'Reaction: ')
		.replace(/^\/schedule cancel \d+$/, 'Cancelling a scheduled message')
		.replace(/^\/schedule send \d+$/, 'Sending a scheduled message now')
		.replace(/^\/schedule resume \d+$/, 'Resuming a series')
		.replace(/^\/schedule (\d.*):\n/, 'Scheduling ($1): ')
}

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
		find(row, '[data-do=recall]', HTMLElement).hidden = !!entry.file || !!entry.reaction
		showUser(row)
		setTimeout(() => document.getElementById(entry.id)?.classList.add('late'), state.online ? noticeableWait : 0)
	}
	showButtons(row, entry)
	const text = find(row, '.text span', HTMLElement)
	const wanted = entry.shown ?? (entry.command ? inWords(entry.text) : entry.text)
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
