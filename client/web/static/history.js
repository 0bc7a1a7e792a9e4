// The page's steps in the browser's history.
/** @import {Place} from './scroll.js' */

/**
 * What a step shows besides the room in its URL: the room list, the search pane, a thread that was opened from the step
 * before, or the place that the user left for another message of the same room. A "closed" step has lost its pane, and
 * so repeats the step before.
 * @typedef {'list' | 'search' | 'thread' | 'closed' | {place?: Place, seq?: number} | null} Step
 */

/** The current step is closed. During popstate, history.state already belongs to the next one. */
let isClosed = history.state === 'closed'

/**
 * @param {Step} step
 * @param {string} [url]
 */
export function replaceStep(step, url) {
	history.replaceState(step, '', url)
	isClosed = step === 'closed'
}

/**
 * @param {Step} step
 * @param {string} [url]
 */
export function pushStep(step, url) {
	if (isClosed) replaceStep(step, url)
	else history.pushState(step, '', url)
}

/**
 * closeStep marks the step of a pane that the user has closed. Going back instead would take effect later, and could
 * undo the user's next choice of a room.
 * @param {string} [url]
 */
export const closeStep = url => replaceStep('closed', url)

/** leaveStep must be called for each popstate. It reports whether the step that was left is closed. */
export function leaveStep() {
	const wasClosed = isClosed
	isClosed = history.state === 'closed'
	return wasClosed
}
