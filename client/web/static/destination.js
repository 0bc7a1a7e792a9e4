// The input's destination: a room, a placeholder for a place that is opening, or a placeholder that has failed. Text
// never falls back to another room. client/chat/destination.go has the same rules for the terminal.
/** @import {Entry, OpenedPlace, RoomLink} from '../protocol.js' */
import {dropAttachments, moveAttachments} from './attachments.js'
import {isRepeatable, placeIn} from './commands.js'
import {$, find, input} from './dom.js'
import {draftOf, hasDraft, moveDraft, saveDraft, showDraft, takeDraft} from './drafts.js'
import {choose, enter, request, showRoom} from './navigation.js'
import {discard, entryOf, failEntries, moveEntries, newEntry, notOpened, post, questions, showIn, showOutbox} from './outbox.js'
import {isPlaceholder, newID, placeholderFor, placeOf, state} from './state.js'
import {openThread, requestThread} from './thread.js'

/** takeLinkedText removes what the user has typed for state.linked from the input, because that is in a thread. */
export function takeLinkedText() {
	const {seq, draft} = state.linked
	if (!seq || state.inThread || !input.value.startsWith(draft)) return ''
	const text = input.value.slice(draft.length)
	input.value = draft
	saveDraft()
	return text
}

/** leave cancels the open questions, and lists the draft of a failed destination as not sent. */
function leave() {
	for (const entry of questions()) cancel(entry)
	if (state.failure) closePlaceholder(state)
	state.failure = ''
}

/** @param {RoomLink} placeholder that will not open, and no longer has the input */
function closePlaceholder({room, label}) {
	const text = takeDraft(room)
	if (text.trim()) post({...newEntry({room, label}, text), failure: notOpened})
	dropAttachments(room)
}

/** @param {Entry} entry whose question the user does not answer */
export function cancel(entry) {
	if (entry.opens) abandon(entry.id, 'you cancelled the question')
	else discard(entry.id)
}

/**
 * openWith posts an entry that opens a room which only the server can name, and enters a placeholder for that room. It
 * throws if the browser has no space.
 * @param {Entry} entry a command with a placeIn, a "go" or a "next-unread"
 * @param {() => void} posted is called while the previous room is still the chosen one
 */
export function openWith(entry, posted = () => {}) {
	const repeat = entry.do !== 'send' || isRepeatable(entry.text)
	post({...entry, ...state.origin, seen: isPlaceholder(entry.room) ? 0 : entry.seen, command: true, opens: true, repeat})
	posted()
	state.choice++
	enter({room: placeholderFor(entry.id), label: labelOf(entry) + '…'})
}

/** @param {Entry} entry that opens a room */
const labelOf = entry => (entry.do === 'send' ? placeIn(entry.text) : entry.text).slice(0, 64)

/**
 * resolve replaces the placeholder of a command with the room that the command has opened.
 * @param {string} id
 * @param {OpenedPlace} link
 */
export function resolve(id, link) {
	const placeholder = placeholderFor(id)
	showIn(id, link)
	const ownDraft = draftOf(link.room)
	moveDraft(placeholder, link.thread ? `${link.room}/${link.thread.seq}` : link.room)
	moveAttachments(placeholder, link)
	if (state.room === placeholder) {
		choose(link, link.seq)
		state.linked.draft = ownDraft
		if (link.thread) openThread(link.thread)
	} else if (state.room === link.room) {
		showDraft()
	}
	moveEntries(placeholder, link)
}

/**
 * abandon lists everything that was written for the room of a command as not sent. The input stays with the placeholder.
 * @param {string} id of the command
 * @param {string} reason
 */
export function abandon(id, reason) {
	const entry = entryOf(id)
	const placeholder = {room: placeholderFor(id), label: entry ? labelOf(entry) : state.label}
	failEntries(id, placeholder)
	moveAttachments(placeholder.room, null)
	if (state.room === placeholder.room) fail(placeholder.label, reason)
	else closePlaceholder(placeholder)
}

/**
 * @param {string} label of the chosen placeholder
 * @param {string} reason
 */
function fail(label, reason) {
	state.label = label
	state.failure = reason
	find($('header'), 'span', HTMLElement).textContent = label
	$('announcer').textContent = reason
	showRoom()
	showOutbox()
}

/** catchUp tells a new connection what the user has chosen since it was opened. */
export function catchUp() {
	if (!isPlaceholder(state.room)) {
		if (state.room && state.page.choice !== state.choice) request()
	} else if (!state.failure && !entryOf(state.room.slice(1))) {
		abandon(state.room.slice(1), 'another tab has completed this command; choose the room here')
	}
}

/**
 * follow handles a room that the server has opened by itself, as after /leave or a ban.
 * @param {boolean} isStray whether an old command has opened it, which the user's later choice overrides
 * @param {string} reason why the user has lost the room, unless the user has left it
 */
export function follow(isStray, reason) {
	if (state.page.choice !== state.choice || isPlaceholder(state.room) || state.page.room === state.room) return
	if (isStray) {
		request()
		return requestThread()
	}
	const lost = {room: state.room, label: state.label}
	const hasFailed = !!lost.room && (!!reason || !!input.value)
	const failed = {room: placeholderFor(newID()), label: lost.label}
	if (hasFailed) moveDraft(placeOf(), failed.room)
	if (hasFailed) failEntries('', failed, lost.room)
	enter(state.page)
	if (!hasFailed) return
	state.choice++
	enter(failed)
	fail(lost.label, reason || `you have left ${lost.label}`)
}

$('composer').addEventListener('leaving', leave)
addEventListener('pagehide', () => {
	if (state.failure && state.page.user && hasDraft(state.room)) closePlaceholder(state)
})
