// The user's place: a room together with its thread. The page decides it at once, and the server follows, so that text
// goes to the place that the user chose last, however slow the connection is.
/** @import {ChosenPlace} from './state.js' */
import {showAttachments} from './attachments.js'
import {hideCompletions} from './completions.js'
import {send} from './connection.js'
import {$, find, findAll, input, instantiate} from './dom.js'
import {hasDraft, moveDraft, showDraft} from './drafts.js'
import {sendEntered} from './early_tabs.js'
import {replaceStep} from './history.js'
import {describe} from './intent.js'
import {showNotice} from './notices.js'
import {showOutbox} from './outbox.js'
import {showChosenRoom} from './room_list.js'
import {switchRows} from './rows.js'
import {leaveRoom, position, restoreScroll, returnTo} from './scroll.js'
import {isPlaceholder, placeOf, serverHasRoom, setPlace, state} from './state.js'
import {placeholderOf, requestThread, showThread} from './thread.js'

export const roomLinks = () => findAll($('rooms'), 'a')

/** address returns the URL fragment of a place. */
export const address = ({room, thread} = state.origin) => `#${room}${thread ? '/thread/' + thread.seq : ''}`

/**
 * changePlace is the only function that changes the place. It requires no connection.
 * @param {ChosenPlace} to
 * @param {{seq?: number, at?: number, followsServer?: boolean}} options the message of the room and the reply of the
 *   thread to show, and whether the server has opened the room already
 */
export function changePlace(to, {seq = 0, at = 0, followsServer = false} = {}) {
	const from = state.place
	const isOtherRoom = to.room !== from.room
	const isOtherThread = address(to) !== address(from)
	if (placeOf(to) !== placeOf(from) && !followsServer && !isPlaceholder(from.room)) sendEntered()
	if (isOtherRoom) $('composer').dispatchEvent(new Event('leaving'))
	if (placeOf(to) !== placeOf(from)) keepLinkedDraft()
	setPlace(to)
	if (to.room) replaceStep(history.state, address())
	else if (state.page.external) replaceStep(history.state, location.pathname)

	const readingPosition = isOtherRoom ? enterRoom(from.room) : undefined
	showThread(isOtherThread, at)
	hideCompletions()
	showDraft()
	showAttachments()
	showOutbox()
	if (readingPosition) returnTo(readingPosition)
	else restoreScroll()

	if (isOtherRoom && !followsServer) {
		request(seq)
	} else {
		if (isOtherThread || from.linked || to.thread?.user === '') requestThread()
		requestMessage(seq)
	}
	showRoom()
	describe()
}

/** keepLinkedDraft makes the draft of a link that has not opened yet that of its room, where the user can find it. */
function keepLinkedDraft() {
	if (state.place.linked) moveDraft(placeOf(), state.room)
}

/** request asks the server for the chosen place. */
export function request(seq = state.place.linked) {
	state.choice++
	if (!state.online || isPlaceholder(state.room)) return
	send({do: 'open', room: state.room, choice: state.choice, ...seq ? {seq} : {resume: true, ...position()}})
	if (state.thread) requestThread()
}

/** @param {number} [seq] of a message in the chosen room, which the server then shows */
export function requestMessage(seq) {
	if (seq) send({do: 'jump', room: state.room, seq})
}

/**
 * enterRoom displays the chosen room until its rows arrive, and returns where the user was in it.
 * @param {string} previous room
 */
function enterRoom(previous) {
	const readingPosition = switchRows(previous, state.room)
	const heading = instantiate('heading')
	find(heading, 'span', HTMLElement).textContent = state.label.replace(/^#/, '')
	$('header').replaceChildren(heading)
	$('missed').hidden = true
	$('typing').replaceChildren()
	leaveRoom()
	showChosenRoom()
	showNotice('')
	return readingPosition
}

/** showRoom shows the chosen room's name wherever the server's HTML does not. */
export function showRoom() {
	const isLoaded = serverHasRoom()
	if (isLoaded) setPlace({...state.place, label: state.page.label})
	$('thread-room').textContent = state.label
	input.placeholder = placeholderOf(state.inThread)
	const what = state.label.startsWith('#') ? state.label : 'your conversation with ' + state.label
	const waiting = state.online ? 'Loading…' : 'Messages will load when you are back online.'
	const loading = state.failure ? '' : waiting
	const start = isLoaded && state.room && !state.page.older ? `This is the beginning of ${what}.` : loading
	$('start').textContent = (isLoaded && state.page.noRooms) || start
	$('chat').classList.toggle('no-room', !state.room)
	const {readers} = isLoaded ? state.page : roomLinks().find(link => link.dataset.room === state.room)?.dataset ?? {}
	showText($('readers'), readers)
	const scheduled = state.inThread ? state.page.scheduledInThread : state.page.scheduled
	showText($('scheduled'), isLoaded ? scheduled : '')
	showReadOnly(isLoaded ? state.page.readOnly : '')
	$('chat').classList.toggle('archived', isLoaded && !!state.page.archived)
	for (const link of roomLinks()) {
		if (link.dataset.room === state.room) link.setAttribute('aria-current', 'page')
		else link.removeAttribute('aria-current')
		link.classList.toggle('draft', hasDraft(link.dataset.room ?? ''))
	}
}

/** @param {string} reason why the user cannot post, which replaces the input */
function showReadOnly(reason = '') {
	$('chat').classList.toggle('cannot-post', !!reason)
	for (const line of findAll($('chat'), '.read-only')) {
		line.classList.toggle('verbatim', reason.startsWith('#'))
		showText(line, reason)
	}
}

/** @param {HTMLElement} status is left alone if it has the text, because screen readers announce every change */
function showText(status, text = '') {
	if (status.textContent !== text) status.textContent = text
}

$('rooms').addEventListener('arranged', showRoom)
addEventListener('pagehide', keepLinkedDraft)
