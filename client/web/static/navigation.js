// Which room the user is in. The page decides that at once, and the server follows, so that text goes to the room that
// the user chose last, however slow the connection is.
/** @import {RoomLink} from '../protocol.js' */
/** @import {Place} from './scroll.js' */
import {showAttachments} from './attachments.js'
import {hideCompletions} from './completions.js'
import {send} from './connection.js'
import {$, dialog, find, findAll, input, instantiate, touch} from './dom.js'
import {hasDraft, showDraft} from './drafts.js'
import {leaveStep, pushStep, replaceStep} from './history.js'
import {describe} from './intent.js'
import {showNotice} from './notices.js'
import {showOutbox} from './outbox.js'
import {closePanel, keepsFocus} from './panels.js'
import {switchRows} from './rows.js'
import {currentPlace, goToEnd, leaveRoom, position, restoreScroll, returnTo} from './scroll.js'
import {closeSearch, hasSearch, searchCoversRoom, showResults, uncoverRoom} from './search.js'
import {isPlaceholder, serverHasRoom, state} from './state.js'
import {address, closeThread, placeholderOf, resumeThread, threadCoversRoom} from './thread.js'

export const roomLinks = () => findAll($('rooms'), 'a')

/**
 * @param {HTMLElement} element with data-room and data-label
 * @returns {RoomLink}
 */
export const linkOf = ({dataset: {room = '', label = room}}) => ({room, label})

/**
 * linkInURL parses #ROOM, #ROOM/NUMBER or #ROOM/thread/NUMBER in the address bar, which may be percent-encoded. Missing
 * parts are "" and 0.
 */
export function linkInURL() {
	const numberIn = (text = '') => /^\d{1,15}$/.test(text) ? Number(text) : 0
	try {
		const [room, second, third] = location.hash.includes('=') ? [''] : decodeURIComponent(location.hash.slice(1)).split('/')
		return {room, seq: numberIn(second), thread: second === 'thread' ? numberIn(third) : 0}
	} catch {
		return {room: '', seq: 0, thread: 0}
	}
}

/**
 * choose opens a room at the user's request.
 * @param {RoomLink} link
 * @param {number} seq of the message to show; 0 for the reading position
 * @param {boolean} isNewStep whether Back returns to the current view
 */
export function choose(link, seq = 0, isNewStep = true) {
	const changesView = link.room !== state.origin.room || isListing() || searchCoversRoom()
	const movesInRoom = !changesView && seq > 0 && !threadCoversRoom()
	if (isNewStep && movesInRoom) rememberPlace()
	if (isNewStep && (changesView || movesInRoom)) pushStep(null, '#' + link.room)
	if (link.room === state.room && serverHasRoom()) {
		if (threadCoversRoom()) closeThread()
		reveal()
		if (seq) send({do: 'jump', seq})
	} else {
		enter(link)
		request(seq)
	}
	state.linked = {seq, draft: input.value}
}

/** rememberPlace lets Back return to the reading position, which a link is about to leave. */
export const rememberPlace = () => replaceStep({place: currentPlace(), seq: position().seq})

/** @param {{place?: Place, seq?: number}} remembered by rememberPlace in the chosen room */
function returnToPlace({place, seq}) {
	if (!place) goToEnd()
	else if (document.getElementById(place.id)) returnTo(place)
	else send({do: 'jump', seq})
}

/** @param {number} seq */
export function request(seq = 0) {
	state.choice++
	const where = seq ? {seq} : {resume: true, ...position()}
	if (state.online) send({do: 'open', room: state.room, choice: state.choice, ...where})
}

/**
 * enter changes the page to a room whose rows have not arrived yet.
 * @param {RoomLink} link
 */
export function enter({room, label}) {
	closeThread()
	$('composer').dispatchEvent(new Event('leaving'))
	state.linked.seq = 0
	const place = switchRows(state.room, room)
	state.room = room
	state.label = label
	if (!isPlaceholder(room)) state.origin = {room, label}
	const heading = instantiate('heading')
	find(heading, 'span', HTMLElement).textContent = label.replace(/^#/, '')
	$('header').replaceChildren(heading)
	$('missed').hidden = true
	$('typing').replaceChildren()
	leaveRoom()
	hideCompletions()
	showNotice('')
	showRoom()
	showDraft()
	showAttachments()
	showOutbox()
	reveal()
	if (place) returnTo(place)
	describe()
}

/** reveal uncovers the chosen room for typing. */
function reveal() {
	replaceStep(null, address())
	if (keepsFocus()) return
	closePanel()
	uncoverRoom()
	showList(false)
	if (!touch.matches) input.focus()
}

/** showRoom shows the chosen room's name wherever the server's HTML does not. */
export function showRoom() {
	const isLoaded = serverHasRoom()
	if (isLoaded) state.label = state.origin.label = state.page.label
	input.placeholder = placeholderOf(state.inThread)
	const what = state.label.startsWith('#') ? state.label : 'your conversation with ' + state.label
	const waiting = state.online ? 'Loading…' : 'Messages will load when you are back online.'
	const loading = state.failure ? '' : waiting
	$('start').textContent = isLoaded && !state.page.older ? `This is the beginning of ${what}.` : loading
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
		if (line.textContent !== reason) line.textContent = reason // Screen readers announce every change.
	}
}

const isListing = () => $('chat').classList.contains('listing')

/** @param {boolean} shown whether the room list covers the conversation on a narrow screen */
function showList(shown) {
	$('chat').classList.toggle('listing', shown)
	if (shown) showRoom() // for the mark on the current room's draft
	restoreScroll()
}

export function openList() {
	pushStep('list')
	showList(true)
}

export const closeList = () => reveal()

$('rooms').addEventListener('arranged', showRoom)

// Browsers also send popstate when the user edits the address or follows a link to it.
addEventListener('popstate', e => {
	if (location.hash.includes('=')) return location.reload()
	const wasClosed = leaveStep()
	if (!state.page.user) return
	const {room, seq, thread} = linkInURL()
	const isSameRoom = room === state.room
	const link = roomLinks().find(a => a.dataset.room === room)
	if (dialog.open && touch.matches) { // On a phone, Back closes only the dialog.
		closePanel()
		pushStep(isListing() ? 'list' : null, address())
	} else if (wasClosed && !e.state && location.hash === address()) { // This step would change nothing.
		history.back()
	} else if (e.state === 'search' && hasSearch()) {
		replaceStep('search', '#' + state.origin.room)
		showResults()
	} else if (e.state === 'list') {
		if (searchCoversRoom()) closeSearch()
		closePanel()
		closeThread()
		replaceStep('list', '#' + state.origin.room)
		showList(true)
	} else if (room) {
		if (searchCoversRoom()) closeSearch()
		if (thread !== state.thread?.seq) closeThread()
		choose(link ? linkOf(link) : {room, label: '#' + room}, seq, false)
		if (thread && !state.thread) resumeThread(thread)
		if (isSameRoom && e.state instanceof Object) returnToPlace(e.state)
	}
})
