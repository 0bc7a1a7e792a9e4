// The open thread. The page has one composer, which moves between the room and the thread. A stand-in takes its place.
import {send} from './connection.js'
import {$, find, input, parse, updateChildren} from './dom.js'
import {draftOf} from './drafts.js'
import {markTarget} from './scroll.js'
import {placeOf, state} from './state.js'

const scroller = $('thread-scroller')
export const alsoInRoom = find($('also'), 'input', HTMLInputElement)
/** @type {number | null} the reply to scroll to once it has arrived; 0 for the first unread one, null once that is done */
let start = null

/** threadCoversRoom reports whether the screen has no space for both. */
export const threadCoversRoom = () => !!state.thread && !$('room').offsetWidth

/** requestThread tells the server which thread is open. */
export function requestThread() {
	send({do: 'thread', room: state.room, seq: state.thread?.seq ?? 0, resume: state.thread?.user === ''})
}

/**
 * showThread opens or closes the pane, and moves the composer.
 * @param {boolean} isOther whether the thread has changed
 * @param {number} at the reply to scroll to, if any
 */
export function showThread(isOther, at) {
	if (isOther) {
		$('thread-rows').replaceChildren()
		alsoInRoom.checked = false
	}
	if (isOther || at) start = at
	const {inThread} = state
	const hadFocus = document.activeElement === input
	$('thread').hidden = !state.thread
	const [here, there] = (inThread ? ['thread', 'room'] : ['room', 'thread']).map(id => find($(id), 'footer', HTMLElement))
	if (!here.contains(input)) here.append($('notice'), $('status'), $('composer'))
	there.append($('stand-in'))
	$('stand-in').textContent = draftOf(placeOf({...state.place, isBeside: inThread})) || placeholderOf(!inThread)
	if (hadFocus) input.focus()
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
	if (find(wanted, 'div', HTMLElement).dataset.thread !== `${state.room}/${state.thread?.seq}`) return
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
