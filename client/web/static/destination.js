// The input's destination: a room, a placeholder for a place that is opening, or a placeholder that has failed. Text
// never falls back to another room. client/chat/destination.go has the same rules for the terminal.
/** @import {Entry, Frame, OpenedPlace, RoomLink} from '../protocol.js' */
import {attachedIn, postWithFiles, showAttachments, uploadAll} from './attachments.js'
import {hasText, isRepeatable, placeIn, postsMessage} from './commands.js'
import {send} from './connection.js'
import {$, find, input} from './dom.js'
import {isEmptyDraft, moveDraft, saveDraft, showDraft, takeDraft} from './drafts.js'
import {entryOf, rewrite} from './entries.js'
import {choose, linkInURL, openThread, reveal} from './navigation.js'
import {showNotice} from './notices.js'
import {discard, failEntries, moveEntries, newEntry, notOpened, post, questions, settle, showIn, showOutbox} from './outbox.js'
import {closePanel} from './panels.js'
import {changePlace, request, requestMessage} from './place.js'
import {isPlaceholder, newID, placeholderFor, placeOf, state, targetOf} from './state.js'
import {requestThread} from './thread.js'
import {followCommand, onStop} from './type_ahead.js'

/** Where the user was before the chosen room. */
let previous = state.origin

/** leave cancels the open questions, and lists the draft of a failed destination as not sent. */
function leave() {
	previous = state.origin
	for (const entry of questions()) {
		const isCommand = entry.text && !entry.opens // Its question may have appeared only a moment ago.
		if (isCommand) showNotice(`${entry.text.split(/\s/, 1)[0]} did not run in ${entry.label}: you did not answer the question.`)
		cancel(entry)
	}
	if (state.failure) closePlaceholder(state)
}

/** @param {RoomLink} placeholder that will not open, and no longer has the input */
function closePlaceholder({room, label}) {
	const text = takeDraft(room)
	const files = attachedIn(room)
	if (text.trim() || files.length) postWithFiles({...newEntry({room, label}, text), failure: notOpened}, files)
}

/** @param {Entry} entry whose question has arrived after the user left. It is listed even if it has no text of the user. */
export function failUnasked(entry) {
	const reason = 'this line needed your confirmation, but you had left'
	if (entry.opens) abandon(entry.id, reason)
	else settle(entry.id, `Not sent: ${reason}.`)
}

/** @param {Entry} entry whose question the user does not answer */
export function cancel(entry) {
	if (entry.opens) return abandon(entry.id, 'you cancelled the question')
	if (!entry.sight?.isPasted && !hasText(entry.text)) return discard(entry.id)
	settle(entry.id, 'Not sent: you cancelled the question.')
	showOutbox()
}

/**
 * openWith posts an entry that opens a room which only the server can name, and enters a placeholder for that room. It
 * throws if the browser has no space.
 * @param {Entry} entry a command with a placeIn, a "go" or a "next-unread"
 * @param {() => void} posted is called while the previous room is still the chosen one
 */
export function openWith(entry, posted = () => {}) {
	const repeat = entry.do === 'go' || isRepeatable(entry.text)
	const {room, label} = state.origin
	const seen = isPlaceholder(entry.room) ? 0 : entry.seen
	const linked = entry.thread ? entry.linked : 0 // A link that fails must not keep the user from leaving.
	post({...entry, room, label, seen, linked, command: true, opens: true, repeat})
	posted()
	changePlace({room: placeholderFor(entry.id), label: labelOf(entry) + '…'})
	reveal()
}

/** @param {Entry} entry that opens a room. A flag in place of its name is no label; see syntax.Parsed.CheckFlags. */
const labelOf = entry => (entry.do === 'send' ? placeIn(entry.text).replace(/^[-–—].*/, 'No room') : entry.text).slice(0, 64)

/**
 * resolve replaces the placeholder of a command with the room that the command has opened.
 * @param {string} id
 * @param {OpenedPlace} link
 */
export function resolve(id, link) {
	const placeholder = placeholderFor(id)
	const entry = entryOf(id)
	if (entry?.thread && !entry.command) link = {...link, thread: entry.reply} // The user has posted it as text instead.
	showIn(id, link)
	const to = {...link, linked: link.seq}
	if (state.room === placeholder) {
		moveDraft(placeholder, placeOf(to))
		choose({...link, thread: undefined}, link.seq)
		if (link.thread) openThread(link.thread)
		if (entry && postsMessage(entry.text) && hasText(entry.text)) send({do: 'end'}) // not at its first unread message
		followCommand(placeholder)
	} else if (placeOf(link) === placeOf() && !isEmptyDraft()) { // The draft must not displace what the user is typing.
		closePlaceholder({...link, room: placeholder})
	} else {
		moveDraft(placeholder, placeOf(link))
		if (placeOf(link) === placeOf()) showDraft()
	}
	moveEntries(placeholder, to)
	showAttachments()
	uploadAll()
}

/**
 * abandon lists everything that was written for the room of a command as not sent. The input stays with the placeholder.
 * @param {string} id of the command
 * @param {string} reason
 */
export function abandon(id, reason) {
	const entry = entryOf(id)
	const placeholder = {room: placeholderFor(id), label: entry ? labelOf(entry) : state.label}
	if (entry && reason.startsWith('Not confirmed')) rewrite({...entry, failure: reason})
	failEntries(placeholder, other => other.id === id || other.room === placeholder.room)
	if (state.room === placeholder.room) fail(placeholder.label, reason, placeholder.room)
	else closePlaceholder(placeholder)
}

/**
 * fail gives the input to a placeholder that will not open.
 * @param {string} label of the place that the user has asked for
 * @param {string} failure
 */
export function fail(label, failure, room = placeholderFor(newID())) {
	const isNew = room !== state.room
	changePlace({room, label, failure})
	if (isNew) reveal()
	find($('header'), 'span', HTMLElement).textContent = label
	$('announcer').textContent = failure
}

/** @param {string} reason why the chosen place is not available. Esc then leads to the server's room. */
function failHere(reason) {
	const failed = {room: placeholderFor(newID()), label: state.label}
	moveDraft(placeOf(), failed.room)
	const hasLostRoom = state.room !== state.page.room
	const {linked} = targetOf()
	const isForPlace = (/** @type {Entry} */ entry) => hasLostRoom || (!!linked && entry.linked === linked)
	failEntries(failed, entry => entry.room === state.room && !entry.opens && isForPlace(entry))
	changePlace(hasLostRoom && previous.room === state.page.room ? previous : state.page, {followsServer: true})
	fail(failed.label, reason, failed.room)
}

/** catchUp tells a new connection what the user has chosen since it was opened. */
export function catchUp() {
	if (!isPlaceholder(state.room)) {
		if (state.page.choice !== state.choice) return request()
		if (state.thread) requestThread()
		requestMessage(state.place.linked)
	} else if (!state.failure && !entryOf(state.room.slice(1))) {
		abandon(state.room.slice(1), 'another tab has completed this command; choose the room here')
	}
}

/** enterFirstPlace follows the address with which the page was loaded. The server has its room from "hello". */
export function enterFirstPlace() {
	const link = linkInURL()
	changePlace(link.room ? {...link, linked: link.seq} : state.page, {followsServer: true})
	reveal()
}

/**
 * follow handles a server that is not in the chosen room. Unless the user has left that room, the destination fails.
 * @param {Frame} frame
 * @param {boolean} wasOpen whether the previous frame of this connection had the chosen room
 */
export function follow(frame, wasOpen) {
	if (state.page.choice !== state.choice || isPlaceholder(state.room) || state.page.room === state.room) return
	if (frame.opened) return request() // The user's later choice overrides an old command.
	if (frame.lost || !wasOpen || !isEmptyDraft()) return failHere(frame.lost ?? `you are not in ${state.label}`)
	changePlace(state.page, {followsServer: true})
	reveal()
}

/** @param {Frame} frame of the chosen room, which may complete the link or the thread that the user has asked for */
export function arrive({link, thread, lost}) {
	const {room, label, linked, isBeside} = state.place
	const isAwaited = linked ? link === linked : !!thread?.for && thread.for === state.thread?.seq
	if (!isAwaited) {
		if (!thread || thread.for || link || linked) return // The user has chosen another place since.
		return isEmptyDraft() ? openThread(thread) : requestThread() // "First unread" must not split a draft.
	}
	if (lost) return failHere(lost)
	moveDraft(placeOf({...state.place, isBeside: false}), placeOf({room, label, thread}))
	if (linked && thread) openThread(thread)
	else changePlace({room, label, thread, isBeside})
}

onStop((text, isForElsewhere) => {
	if (!state.page.user) return
	closePanel()
	if (!isForElsewhere) showNotice('Your last keys had no effect. Any text is in the input.')
	else if (!state.failure) fail('No room', 'your last keys had no effect, and nothing is sent until you choose a room')
	input.value = [input.value, text].filter(Boolean).join('\n')
	input.focus()
	saveDraft()
})
$('composer').addEventListener('leaving', leave)
addEventListener('pagehide', () => {
	if (state.failure && state.page.user) closePlaceholder(state)
})
