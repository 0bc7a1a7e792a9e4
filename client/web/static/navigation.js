// The routes to a room or thread, with their steps in the browser's history and what they uncover. All end in place.js.
/** @import {Reply, RoomLink} from '../protocol.js' */
/** @import {Place} from './scroll.js' */
/** @import {ChosenPlace} from './state.js' */
import {$, closest, dialog, input, touch} from './dom.js'
import {closeStep, leaveStep, pushStep, replaceStep} from './history.js'
import {hasWriting, leavePanel} from './panel_closing.js'
import {closePanel, keepsFocus} from './panels.js'
import {address, changePlace, requestMessage, roomLinks, showRoom} from './place.js'
import {currentPlace, goToEnd, position, restoreScroll, returnTo} from './scroll.js'
import {closeSearch, hasSearch, searchCoversRoom, showResults, uncoverRoom} from './search.js'
import {state} from './state.js'
import {threadCoversRoom} from './thread.js'

/**
 * @param {HTMLElement} element with data-room and data-label
 * @returns {RoomLink}
 */
export const linkOf = ({dataset: {room = '', label = room}}) => ({room, label})

/**
 * linkInURL parses #ROOM, #ROOM/NUMBER or #ROOM/thread/NUMBER, which may be percent-encoded. A malformed link yields a
 * room that the server rejects, and a sign-in link yields none.
 */
export function linkInURL(hash = location.hash) {
	const text = hash.includes('=') ? '' : hash.slice(1).replace(/%[2-7][\da-f]/gi, decodeURIComponent).toLowerCase()
	const [, room = encodeURIComponent(text), isThread, number = 0] = text.match(/^([^/?]+)(?:(\/thread)?\/(\d{1,15}))?\/?$/) ?? []
	const label = roomLinks().find(link => link.dataset.room === room)?.dataset.label ?? '#' + room
	const seq = Number(number)
	return isThread && seq ? {room, label, seq: 0, thread: {user: '', seq}} : {room, label, seq}
}

/**
 * choose opens a place at the user's request.
 * @param {ChosenPlace} to
 * @param {number} seq of the message to show; 0 for the reading position
 * @param {boolean} isNewStep whether Back returns to the current view
 */
export function choose(to, seq = 0, isNewStep = true) {
	const changesView = address(to) !== address() || isListing() || searchCoversRoom()
	const movesInRoom = to.room === state.room && seq > 0 && !!$('room').offsetWidth
	if (isNewStep && movesInRoom) replaceStep({place: currentPlace(), seq: position().seq})
	if (isNewStep && (changesView || movesInRoom)) pushStep(null)
	const isInRoom = to.room === state.room && !!$('rows').querySelector(`:scope > [data-seq="${seq}"]`)
	changePlace({...to, linked: isInRoom || to.thread ? 0 : seq}, {seq})
	reveal()
}

/** @param {string} hash of a permalink or a notification */
export function followLink(hash, isNewStep = true) {
	const link = linkInURL(hash)
	if (link.room) choose(link, link.seq, isNewStep)
}

/** @param {Reply & {at?: number}} root of a thread in the chosen room, and the reply at which it opens */
export function openThread({user, seq, at}) {
	if (!keepsFocus()) {
		closePanel()
		uncoverRoom()
	}
	if (!state.thread) pushStep('thread')
	changePlace({room: state.room, label: state.label, thread: {user, seq}}, {at})
	focusInput()
}

export function closeThread() {
	if (!state.thread) return
	if (history.state === 'thread') closeStep()
	changePlace({room: state.room, label: state.label})
	focusInput()
}

/** @param {boolean} inThread whether the composer moves to the open thread, or to its room */
export function writeIn(inThread, focus = true) {
	changePlace({...state.place, isBeside: !inThread, linked: 0})
	if (focus) input.focus()
}

function focusInput() {
	if (!touch.matches && !keepsFocus()) input.focus()
}

/** @param {{place?: Place, seq?: number}} remembered by choose in the chosen room */
function returnToPlace({place, seq}) {
	if (!place) goToEnd()
	else if (document.getElementById(place.id)) returnTo(place)
	else requestMessage(seq)
}

/** reveal uncovers the chosen room for typing. */
export function reveal() {
	replaceStep(null)
	if (keepsFocus()) return
	closePanel()
	uncoverRoom()
	showList(false)
	focusInput()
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

/** @param {DragEvent} e moves the composer to the room or thread below the files, which are then attached there */
function followFiles(e) {
	const pane = closest(e.target, '#room, #thread')
	if (!pane || !state.thread || !e.dataTransfer?.types.includes('Files')) return
	if (!pane.contains(input)) writeIn(pane.id === 'thread')
}

$('search').addEventListener('uncover', closeThread)
$('chat').addEventListener('dragover', followFiles)
$('chat').addEventListener('drop', followFiles)
// A phone that is rotated may hide the room, and the composer with it.
addEventListener('resize', () => {
	if (threadCoversRoom() && !state.inThread) writeIn(true, false)
})

// The user has clicked a notification; see worker.js.
navigator.serviceWorker?.addEventListener('message', ({data: hash}) => {
	if (hash && state.page.user) followLink(hash)
	else if (hash) location.hash = hash
})

// Browsers also send popstate when the user edits the address or follows a link to it.
addEventListener('popstate', e => {
	if (location.hash.includes('=')) return location.reload()
	const wasClosed = leaveStep()
	if (!state.page.user) return
	const {room} = linkInURL()
	const isSameRoom = room === state.room
	if ((dialog.open && touch.matches) || hasWriting()) { // Back closes only the dialog.
		leavePanel()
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
		followLink(location.hash, false)
		if (isSameRoom && e.state instanceof Object) returnToPlace(e.state)
	}
})
