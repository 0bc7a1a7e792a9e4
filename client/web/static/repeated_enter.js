// One Enter does one thing. A held key, or a second press that follows at once, would otherwise reach what the first has
// uncovered: the draft behind a dialog, or the button behind a question.
import {findAll, input} from './dom.js'

/** Whatever Enter can leave for the input. A question covers a dialog, so the last match has the key. */
const choosers = 'nav:focus-within, #options [aria-selected=true], #search:focus-within, dialog[open]'
/** For how long after a chooser has closed an Enter counts as a repetition, in milliseconds; see repeatTime in package tui. */
const repeatTime = 750

/** @type {HTMLElement | undefined} the chooser that has received the last Enter, if the user has done nothing else since */
let chooser
let repeatsUntil = 0

function forgetEnter() {
	chooser = undefined
}

function startRepeatTime() {
	repeatsUntil = performance.now() + repeatTime
}

/** @param {KeyboardEvent} e is Enter */
function isRepeated(e) {
	const addsLine = e.shiftKey || !!document.querySelector('dialog form textarea:focus')
	const hasClosed = !!chooser && !chooser.matches(choosers)
	return !addsLine && (e.repeat || (hasClosed && e.timeStamp < repeatsUntil))
}

addEventListener('keydown', e => {
	if (e.key !== 'Enter' || e.isComposing) return forgetEnter()
	if (isRepeated(e)) {
		e.preventDefault()
		return e.stopImmediatePropagation()
	}
	chooser = findAll(document, choosers).at(-1)
	startRepeatTime()
}, true)
addEventListener('pointerdown', forgetEnter, true)
input.addEventListener('beforeinput', forgetEnter) // Dictated and replayed text has no keys.
// A dialog may close long after its Enter, when the server has responded. The event "close" can follow the next key.
for (const dialog of findAll(document, 'dialog')) new MutationObserver(startRepeatTime).observe(dialog, {attributeFilter: ['open']})
