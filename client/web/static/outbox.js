// The outbox. A message stays in the storage, and is resent under the same ID, until its outcome arrives.
/** @import {Entry, Option, Question, RoomLink} from '../protocol.js' */
/** @import {ChosenPlace} from './state.js' */
import {hasText, isCommand, laneOf, needsNoRoom, postsElsewhere} from './commands.js'
import {send} from './connection.js'
import {$} from './dom.js'
import {captions, entries, entryOf, hasFailed, isHeld, pendingEntries, rewrite, transmitted, withEdit} from './entries.js'
import {isBehind, isRemoval, lacksNumber, mayReveal, mayWait} from './entry_order.js'
import {hasRows, showIntent, showQuestion, sight} from './intent.js'
import {noteSent, noteSuccess, showNotice, showOffline} from './notices.js'
import {isPlaceholder, newID, pageID, placeholderFor, state, targetOf} from './state.js'
import {load, save} from './storage.js'
import {noticeableWait, showUnsent} from './unsent_rows.js'

export const notOpened = 'Not sent: the room did not open.'
/** @type {(entry: Entry, option: Option) => void} */
let handleAnswer = () => {}

/** @param {typeof handleAnswer} handler is called when the user has answered the question of an entry */
export function onAnswer(handler) {
	handleAnswer = handler
}

/** @type {Set<string>} this page's commands that must not be sent again, and have no outcome yet */
const running = new Set()
/** @type {Map<string, (failure: string) => void>} the forms that wait for an outcome, by the ID of their command */
export const awaited = new Map()

/** See staleAfter in action_queue.go. */
const staleAfter = 60_000

/**
 * runsOnce reports whether an entry must not be repeated. A second typed /react would undo the first.
 * @param {Entry} entry
 */
const runsOnce = entry => !!entry.command && !entry.repeat

/** nextTime returns a value of Entry.at that follows all entries. */
const nextTime = () => Math.max(Date.now(), ...entries().map(entry => Math.ceil(entry.at) + 1))

/**
 * newEntry returns an entry for a room, which is not in the outbox yet.
 * @param {RoomLink} to
 * @param {string} text
 * @returns {Entry}
 */
export function newEntry({room, label}, text) {
	const seen = state.lastSeqs.get(room) ?? 0
	return {do: 'send', id: newID(), at: nextTime(), user: state.page.user, room, label, text, seen, isNew: true, sentBy: ''}
}

/**
 * holderFor returns the tab that must send an entry. A message joins the waiting entry before it, and a change joins its
 * message. One session then keeps their order, can take them back, and hands all of them to the shard when the tabs close.
 * @param {Entry} entry
 */
function holderFor({room, at, target, command, isNew}) {
	const waiting = entries().filter(other => other.room === room && other.at < at && !other.failure)
	const ahead = waiting.findLast(other => target ? other.id === target : !command && !other.command)
	return ahead && isNew ? ahead.heldBy : pageID
}

/**
 * post stores an entry, and sends it if possible. It throws if the browser has no space.
 * @param {Entry} entry
 */
export function post(entry) {
	const held = {...entry, heldBy: holderFor(entry)}
	save('out.' + entry.id, JSON.stringify(held))
	noteSent(entry.id)
	transmit(held)
	showOutbox()
}

/** @param {Entry} entry is moderation or a setting from before an outage or a reload, which may be wrong by now */
function isStale(entry) {
	const expires = !!entry.command && ['setting', 'room'].includes(laneOf(entry.text))
	return expires && (entry.retriedAt ?? entry.at) < Math.max(performance.timeOrigin, Date.now() - staleAfter)
}

/** @param {Entry} entry has failed. If it was to remove a reader, the text behind it needs the user's confirmation. */
export function withholdAfter(entry) {
	if (!isRemoval(entry)) return
	for (const later of entries().filter(other => mayReveal(other, entry) && other.at > entry.at && other.isNew)) {
		if (later.command && !hasText(later.text) && !postsElsewhere(later.text)) continue
		captions.delete(later.id)
		rewrite({...later, failure: 'Not sent: a member whom you wanted to remove may still read the room.'})
	}
}

/** @param {Entry} entry */
function transmit(entry) {
	if (!state.online || !isHeld(entry) || entry.failure || isPlaceholder(entry.room)) return
	if (entry.question || entry.tabs?.length || isBehind(entry)) return
	if (lacksNumber(entry) && entry.room === state.room) {
		if (!hasRows() || state.inFrame) return void rewrite({...entry, isNew: true}) // See transmitWaiting.
		const {onScreen, newest, isBlank} = sight()
		if (entry.sight?.isBlank) entry.sight = {...entry.sight, onScreen, newest, isBlank}
	}
	rewrite({...entry, isNew: false, isUnseen: false, sentBy: entry.sentBy === '' || entry.sentBy === pageID ? pageID : 'several'})
	transmitted.add(entry.id)
	if (runsOnce(entry)) running.add(entry.id)
	const target = entry.target ? entryOf(entry.target) : null
	const age = Math.round(Date.now() - entry.at)
	send({...entry, age, isNew: entry.isNew && entry.sentBy !== 'several', shared: !!target && target.sentBy !== pageID})
}

/** transmitWaiting sends the entries that need no longer wait. It runs after every frame, when the rows are in place. */
export function transmitWaiting() {
	for (const entry of entries().filter(entry => entry.isNew)) transmit(entry)
}

/** questions returns the entries whose question is for the chosen place. */
export const questions = () => entries().filter(entry => entry.question && isHere(entry))

/** @param {Entry} entry */
const isHere = entry => state.room === (entry.opens ? placeholderFor(entry.id) : entry.room)

/**
 * ask stores the question that the server has returned for an entry, and reports whether the user is there to answer.
 * @param {Entry} entry
 * @param {Question} question
 */
export function ask(entry, question) {
	running.delete(entry.id)
	rewrite({...entry, question, isNew: true})
	return isHere(entry)
}

/**
 * answer sends an entry again, as the line of one of its options.
 * @param {Entry} entry
 * @param {Option} option
 */
export function answer(entry, {line, exact}) {
	const isText = !isCommand(line) || (exact && !line.startsWith('/'))
	const sight = entry.sight && {...entry.sight, isPasted: false}
	post({...entry, sight, question: undefined, text: line, line: exact ? line : '', command: !isText})
	transmitWaiting()
}

/**
 * holdBack stores the caption of files that are being uploaded. It is stored as failed, which is what the user must
 * find if the page is closed first. It throws if the browser has no space.
 * @param {Entry} entry
 */
export function holdBack(entry) {
	captions.add(entry.id)
	post({...entry, failure: 'Not sent: its file was not uploaded.'})
}

/**
 * release ends holdBack, and sends the files and then their caption. It throws if the browser has no space.
 * @param {Entry} caption
 * @param {Partial<Entry>[]} files
 */
export function release(caption, files) {
	const entry = {...caption, failure: '', files: undefined}
	for (const [i, file] of files.entries()) post({...entry, ...file, tabs: [], at: entry.at - 1 / (i + 2), after: files[i - 1]?.id})
	captions.delete(entry.id)
	if (!entry.text && state.written === entry.id) state.written = files.at(-1)?.id ?? ''
	if (!entry.text) return discard(entry.id)
	post({...entry, after: files.at(-1)?.id, failure: files.length ? '' : caption.failure})
	transmitWaiting()
}

/**
 * run runs the command of a button, which has no entry.
 * @param {string} text
 * @param {RoomLink} to
 * @param {Partial<Entry> & {awaits?: boolean}} [extra] overrides fields of the action
 */
export function run(text, to = state, extra) {
	if (!state.online) return void showOffline()
	const hasRoom = !isPlaceholder(to.room)
	if (!hasRoom && !needsNoRoom(text)) return void showNotice('No room is open. Choose a room, and try again.')
	const entry = {...newEntry(hasRoom ? to : state.origin, text), ...extra}
	running.add(entry.id)
	noteSent(entry.id)
	send({...entry, line: text})
	return entry.id
}

/** @param {string} text is run for a control that shows the result at once. It is listed if the page closes before that is true. */
export function runShown(text) {
	const id = run(text)
	if (!id) return false
	const failure = 'Not confirmed: the page was closed, and the setting may not have changed.'
	const entry = {...newEntry(state, text), id, line: text, command: true, failure}
	addEventListener('pagehide', () => running.has(id) && load('name') === entry.user && rewrite(entry))
	return true
}

/**
 * resend sends entries that this connection has not had. It returns the IDs of the commands that it may not send.
 * @param {Entry[]} due
 */
export function resend(due) {
	const waiting = due.filter(entry => !entry.failure)
	const lost = waiting.filter(entry => runsOnce(entry) && !entry.isNew)
	const stale = waiting.filter(entry => entry.isNew && isStale(entry))
	for (const entry of [...lost, ...stale]) withholdAfter(entry)
	for (const entry of stale) rewrite({...entry, question: undefined, failure: 'Not sent: it has waited, and needs your confirmation.'})
	for (const entry of entries().filter(({id}) => due.some(other => other.id === id))) {
		if (lost.some(({id}) => id === entry.id)) continue
		const resumed = isHere(entry) ? entry : {...entry, question: undefined}
		rewrite(resumed)
		transmit(resumed)
	}
	return lost.map(entry => entry.id)
}

/** takeRunning returns the IDs of the commands whose outcome is lost with the connection. */
export function takeRunning() {
	const ids = [...running]
	running.clear()
	return ids
}

/**
 * settle records an outcome.
 * @param {string} id
 * @param {string} failure is empty for a success
 */
export function settle(id, failure) {
	const entry = entryOf(id)
	running.delete(id)
	awaited.get(id)?.(failure)
	const edited = entry?.shown && !failure ? entryOf(entry.target ?? '') : null
	if (entry && edited) rewrite(withEdit(edited, entry)) // The server has taken the old text back.
	if (failure.startsWith('Not sent')) transmitted.delete(id)
	if (!failure) noteSuccess(id)
	if (!failure) save('out.' + id, '')
	else if (entry) rewrite({...entry, question: undefined, failure})
	else if (!awaited.has(id)) showNotice(failure)
	if (failure && entry && entry.room !== state.room) { // Its row is out of sight.
		showNotice(`In ${entry.label}: ${isRemoval(entry) ? entry.text + ': ' : ''}${failure}`)
	}
	if (captions.delete(id) || (entry && (entry.opens || mayWait(entry)))) transmitWaiting()
}

/**
 * moveEntries gives the entries of a placeholder their room, and sends them.
 * @param {string} placeholder
 * @param {ChosenPlace} to
 */
export function moveEntries(placeholder, to) {
	for (const entry of entries().filter(entry => entry.room === placeholder)) {
		rewrite({...entry, ...targetOf(to), seen: state.lastSeqs.get(to.room) ?? 0, heldBy: pageID})
	}
	transmitWaiting()
}

/**
 * failEntries lists entries as not sent. It drops a command that only opens a room.
 * @param {RoomLink} placeholder that did not open, or that stands for a room which the user has lost
 * @param {(entry: Entry) => boolean} matches
 */
export function failEntries({room, label}, matches, failure = notOpened) {
	for (const entry of entries().filter(entry => matches(entry) && !entry.file)) {
		running.delete(entry.id)
		if (entry.opens && entry.command && !hasText(entry.text)) save('out.' + entry.id, '')
		else rewrite({...entry, room, label, question: undefined, failure: hasFailed(entry) ? entry.failure : failure})
		captions.delete(entry.id)
	}
	transmitWaiting()
}

/**
 * showIn moves a command such as "/dm bob hi" to the room that it has opened, where its message belongs.
 * @param {string} id
 * @param {RoomLink} opened
 */
export function showIn(id, {room, label}) {
	const entry = entryOf(id)
	if (entry) rewrite({...entry, room, label, seen: entry.room === room ? entry.seen : 0, opened: true})
}

/** @param {string} id */
export function discard(id) {
	save('out.' + id, '')
	transmitWaiting()
	showOutbox()
}

/** showOutbox shows the unsent messages, the open question and the state of the connection. */
export function showOutbox() {
	const all = entries()
	showUnsent(all, hasFailed)
	const [asked] = questions()
	showQuestion(asked, option => handleAnswer(asked, option))
	showIntent()

	const waiting = all.filter(entry => !hasFailed(entry) && entry.do === 'send').length
	const offline = `${state.refusal || 'Offline. Reconnecting…'} ${waiting ? waiting + ' waiting to be sent.' : ''}`
	const isElsewhere = pendingEntries().some(entry => !isHeld(entry) && Date.now() - entry.at > noticeableWait)
	const text = state.online ? state.page.status || (isElsewhere ? 'Waiting to be sent by another tab.' : '') : offline
	if ($('status').textContent !== text) $('status').textContent = text
	$('status').className = state.online ? '' : 'offline'
}
