// The open thread. The page has one composer, which moves between the room and the thread. A stand-in takes its place.
/** @import {Reply} from '../protocol.js' */
import {showAttachments} from './attachments.js'
import {hideCompletions} from './completions.js'
import {send} from './connection.js'
import {$, closest, find, input, parse, touch, updateChildren} from './dom.js'
import {draftOf, showDraft} from './drafts.js'
import {closeStep, pushStep, replaceStep} from './history.js'
import {describe} from './intent.js'
import {showOutbox} from './outbox.js'
import {closePanel, keepsFocus} from './panels.js'
import {markTarget, restoreScroll} from './scroll.js'
import {uncoverRoom} from './search.js'
import {placeOf, state} from './state.js'

const scroller = $('thread-scroller')
export const alsoInRoom = find($('also'), 'input', HTMLInputElement)
/** @type {number | null} the reply to scroll to once it has arrived; 0 for the first unread one, null once that is done */
let start = null
/** The thread that the server will name is from the URL, and so is no new step in the browser's history. */
let isFromURL = false

/** address returns the URL fragment for the chosen room and its open thread. */
export const address = () => `#${state.origin.room}${state.thread ? '/thread/' + state.thread.seq : ''}`

/** threadCoversRoom reports whether the screen has no space for both. */
export const threadCoversRoom = () => !!state.thread && !$('room').offsetWidth

/** requestThread tells the server which thread is open. */
export const requestThread = () => send({do: 'thread', room: state.room, seq: state.thread?.seq ?? 0})

/** @param {number} seq of a root in the URL. The server opens the thread, because the page does not know its author. */
export function resumeThread(seq) {
	isFromURL = true
	send({do: 'thread', room: state.room, seq, resume: true})
}

/** @param {Reply & {at?: number}} root of a thread in the chosen room, and the reply at which it opens */
export function openThread({user, seq, at = 0}) {
	if (!keepsFocus()) {
		closePanel()
		uncoverRoom()
	}
	const isOther = seq !== state.thread?.seq
	const isNewStep = !state.thread && !isFromURL
	if (isOther) {
		$('thread-rows').replaceChildren()
		alsoInRoom.checked = false
	}
	if (isOther || at) start = at
	isFromURL = false
	state.thread = {user, seq}
	$('thread').hidden = false
	$('thread-room').textContent = state.label
	if (isNewStep) pushStep('thread', address())
	else replaceStep(history.state === 'thread' ? 'thread' : null, address())
	requestThread()
	writeIn(true, !touch.matches)
}

export function closeThread() {
	if (!state.thread) return
	const isInURL = location.hash === address()
	state.thread = null
	if (isInURL && history.state === 'thread') closeStep(address())
	else if (isInURL) replaceStep(history.state, address())
	$('thread').hidden = true
	$('thread-rows').replaceChildren()
	requestThread()
	writeIn(false, !touch.matches)
}

/**
 * writeIn moves the composer, and fills it with the draft of its new place.
 * @param {boolean} inThread
 * @param {boolean} focus
 */
export function writeIn(inThread, focus = true) {
	state.inThread = inThread
	const [here, there] = (inThread ? ['thread', 'room'] : ['room', 'thread']).map(id => find($(id), 'footer', HTMLElement))
	const standIn = $('stand-in')
	if (!here.contains(input)) here.append($('notice'), $('status'), $('composer'))
	there.append(standIn)
	standIn.textContent = draftOf(placeOf(!inThread)) || placeholderOf(!inThread)
	input.placeholder = placeholderOf(inThread)
	hideCompletions()
	showDraft()
	showAttachments()
	showOutbox()
	describe()
	restoreScroll()
	if (focus && !keepsFocus()) input.focus()
}

/** @param {boolean} inThread */
export function placeholderOf(inThread) {
	if (state.failure) return 'Choose a room first'
	return inThread ? 'Reply in thread' : 'Message ' + state.label
}

export const showThreadEnd = () => scroller.scrollTo(0, scroller.scrollHeight)

/** @param {string} html of a thread, which may be one that the user has closed */
export function applyThread(html) {
	const wanted = parse(html)
	if (!state.thread || find(wanted, 'div', HTMLElement).dataset.thread !== placeOf(true)) return
	const wasAtEnd = scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight < 8
	updateChildren($('thread-rows'), wanted)
	if (start !== null) showStart()
	else if (wasAtEnd) showThreadEnd()
}

/** showStart scrolls to where the thread opens. Replies that are still loading may move that place. */
function showStart() {
	const rows = $('thread-rows')
	const row = rows.querySelector(start ? `div[data-seq="${start}"]` : '.new')
	if (row) row.scrollIntoView({block: start ? 'center' : 'start'})
	else showThreadEnd()
	if (start) markTarget(row)
	if (!rows.querySelector('[data-loading]')) start = null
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
